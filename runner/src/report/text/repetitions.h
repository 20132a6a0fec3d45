// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the reports that describe repeated cases and comparisons of two kernels.
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// Returns the summary lines of the run (RunResult::answers), followed by the failure rate of each case with
/// more than one verdict. Returns nothing if no case was repeated.
std::vector<std::string> repeated_case_summary_lines(const RunResult& run);
/// Returns repeated_case_summary_lines() as a section of the HTML report.
std::string repetitions_html(const RunResult& run);

/// Returns the summary of a run that compared two kernels, the main line first. Returns nothing for other
/// runs.
std::vector<std::string> kernel_comparison_summary_lines(const RunResult& run);
/// Returns display_name(), followed by the kernel if the run compared two kernels.
std::string display_name_with_kernel(const CaseResult& result, const RunResult& run);

}  // namespace o2lab
