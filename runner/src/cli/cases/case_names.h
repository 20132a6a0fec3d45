// SPDX-License-Identifier: GPL-2.0-or-later
// Resolves the case names and patterns that the user types, and suggests corrections.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Replaces each pattern that is a suite name ("Fencing") by a pattern for all cases of the suite
/// ("Fencing.*"). All cases must already be registered.
void expand_suite_names(std::vector<std::string>& patterns);
/// Throws ErrorKind::input to report that `pattern` matches no test case. The message suggests a similar case
/// name if there is one.
[[noreturn]] void reject_unmatched_pattern(const std::string& pattern);

}  // namespace o2lab
