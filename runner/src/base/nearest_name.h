// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// The name that `typed` may be a misspelling of: the nearest by edit distance, whatever the case of the
/// letters. Empty if more than a third of its letters would be wrong.
std::string nearest_name(const std::string& typed, const std::vector<std::string>& names);

}  // namespace o2lab
