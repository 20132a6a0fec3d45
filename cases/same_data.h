// SPDX-License-Identifier: GPL-2.0-or-later
// A comparison for data that a node has read from the shared volume.
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// Fails the case if `seen` differs from `wanted`. The failure is final: unlike a timing failure, wrong data
/// does not cause a retry of the case with a slower lab clock.
inline void expect_same_data(Lab& lab, const std::string& seen, const std::string& wanted,
                             const std::string& what) {
  if (seen != wanted)
    lab.fail_with_data_corruption(fmt::format("{}: \"{}\", not \"{}\"", what, seen, wanted));
}

}  // namespace o2lab
