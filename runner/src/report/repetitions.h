// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// Results of repeated cases, one line each: the answers of the run, then the failure rate of each case with
/// more than one verdict. Empty if nothing was repeated.
std::vector<std::string> repetition_lines(const RunResult& run);
/// The same as a section for the page of a run.
std::string repetitions_html(const RunResult& run);

/// The answer of a run that compared two kernels, the main line first; empty for other runs.
std::vector<std::string> comparison_answer(const RunResult& run);
/// display_name(), in such a run with the kernel.
std::string name_in_run(const CaseResult& result, const RunResult& run);

}  // namespace o2lab
