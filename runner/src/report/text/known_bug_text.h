// SPDX-License-Identifier: GPL-2.0-or-later
// Describes how known bugs have affected the cases of a run.
#pragma once

#include "judge/result.h"

namespace o2lab {

/// Returns a line such as "12 known bugs in 5 cases: 11 avoided, 1 excused"; empty if no case has met one.
std::string known_bugs_summary(const std::vector<CaseResult>& cases);

/// Returns a line that names the known bugs whose reproducers have passed; empty if there are none.
std::string gone_bugs_summary(const std::vector<CaseResult>& cases);

/// Returns lines such as "known bugs avoided: append-lost, clone-time".
std::vector<std::string> known_bug_lines(const CaseResult& result);

}  // namespace o2lab
