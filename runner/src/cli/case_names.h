// SPDX-License-Identifier: GPL-2.0-or-later
// Resolves the case names and patterns that the user types, and suggests corrections.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Replaces each suite name by a pattern that matches the suite's cases. All cases must already be
/// registered.
void expand_suites(std::vector<std::string>& patterns);
/// Throws the input error for a pattern that matches no case. The message suggests a similar name if there is
/// one.
[[noreturn]] void refuse_case_name(const std::string& pattern);

}  // namespace o2lab
