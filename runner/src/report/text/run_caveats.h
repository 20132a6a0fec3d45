// SPDX-License-Identifier: GPL-2.0-or-later
// Describes what limits the meaning of a run's verdicts: warnings, and cases that did not run. All reports
// show these texts near their summary.
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// The key of RunResult::statistics for the number of standard cases that the selection lab-test has omitted.
inline constexpr const char* kOmittedCasesKey = "omitted_cases";

/// The key of RunResult::statistics for the warnings about options and variables.
inline constexpr const char* kInputWarningsKey = "input_warnings";

/// The key of RunResult::statistics for the commands that repeat the failures with their accelerator and
/// clock.
inline constexpr const char* kRepeatCommandsKey = "repeat_commands";

/// Returns those commands, or else the command of the run if it has one.
std::vector<std::string> repeat_commands_of(const RunResult& run);
std::vector<std::string> input_warnings_of(const RunResult& run);
/// Returns each warning once, however often its case was repeated. The warnings of an audit that warned in
/// more than two cases are combined into one line.
std::vector<std::string> warning_lines(const RunResult& run);
/// Returns one line for each discarded attempt.
std::vector<std::string> retry_lines(const std::vector<CaseResult>& cases);
/// Returns "2 cases passed only after a retry", or an empty string.
std::string retried_passes_text(const std::vector<CaseResult>& cases);
/// Returns one line for each reason for a skip, with the names or the number of its cases.
std::vector<std::string> skip_lines(const std::vector<CaseResult>& cases);
/// Returns a sentence on the standard cases that the selection has omitted, or an empty string.
std::string omitted_cases_text(const RunResult& run);

}  // namespace o2lab
