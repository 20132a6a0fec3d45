// SPDX-License-Identifier: GPL-2.0-or-later
// Suggests the intended name for a misspelled one.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Returns the name with the smallest case-insensitive edit distance from `typed`. Returns an empty string if
/// the distance exceeds a third of the length of `typed`.
std::string nearest_name(const std::string& typed, const std::vector<std::string>& names);

}  // namespace o2lab
