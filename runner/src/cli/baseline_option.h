// SPDX-License-Identifier: GPL-2.0-or-later
// Tells the values of --baseline apart. It usually names a kernel, but xfstests has two further baselines.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

enum class BaselineKind {
  kernel,          ///< also if the option is absent
  stored_results,  ///< the xfstests.tsv of an earlier run
  unpatched,  ///< the source of the tested kernel without patches, for the tests that need an explanation
};

/// Returns what the option --baseline names in these unparsed arguments.
BaselineKind baseline_kind_in(const std::vector<std::string>& arguments);

}  // namespace o2lab
