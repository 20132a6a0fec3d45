// SPDX-License-Identifier: GPL-2.0-or-later
// From what a user types to names of cases.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Replaces the name of a suite by the pattern for its cases. Call it when all cases are registered.
void expand_suites(std::vector<std::string>& patterns);
/// Throws the input error for a pattern that matches no case, with what the user may have meant.
[[noreturn]] void refuse_case_name(const std::string& pattern);

}  // namespace o2lab
