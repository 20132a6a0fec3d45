// SPDX-License-Identifier: GPL-2.0-or-later
// Selects the cases with random sleeps for patches to the lock managers.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Returns the names of the case on each stack and file system whose locking the kernel files `paths`
/// implement.
std::vector<std::string> race_cases_for_changed_files(const std::vector<std::string>& paths);

}  // namespace o2lab
