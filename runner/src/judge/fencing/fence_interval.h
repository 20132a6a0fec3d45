// SPDX-License-Identifier: GPL-2.0-or-later
// Names the interval that a case measures when it waits for an expected node death.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace o2lab {

/// Results and the history store this name, so it must not change.
inline std::string fence_interval_name(int node, std::string_view cause) {
  return fmt::format("node{}: fault to {} reset", node, cause);
}

}  // namespace o2lab
