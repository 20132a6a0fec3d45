// SPDX-License-Identifier: GPL-2.0-or-later
// The result of a command whose exit code does not follow from the verdicts of its cases, such as `repro` or
// `sweep`. It is stored with the run, so that all reports and `o2lab report` agree with the exit code.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/text/summary_line.h"

namespace o2lab {

struct RunConclusion {
  int exit_code = 0;
  std::string headline;  ///< empty if the counts of the verdicts say it all
};

void store_conclusion(RunResult& run, const RunConclusion& result);
/// Returns nothing if the verdicts decide.
std::optional<RunConclusion> conclusion_of(const RunResult& run);

/// What the reports count instead of the cases of the run, such as a point of a sweep. It may have run
/// several times, in an earlier run, or never.
struct CountedTest {
  std::string suite, name;
  Verdict verdict = Verdict::skip;
  std::string reason = {};  ///< why it failed or was skipped
  bool is_known_failure = false;
};

void store_counted_tests(RunResult& run, const std::vector<CountedTest>& tests);
/// Returns the run with one case for each counted test, and with the other cases that have failed. A run
/// without counted tests is returned as it is.
RunResult with_counted_tests(RunResult run);
VerdictCounts count_tests(const RunResult& run);

/// Returns the run for JUnit and KTAP, whose readers see only verdicts. With the exit code 0, its failures
/// become expected ones. With another exit code that no verdict explains, it gets the failed case
/// o2lab.Result.
RunResult with_verdicts_of_exit_code(RunResult run, int exit_code);

/// Returns pass for success, skip if nothing ran or the result is inconclusive, and otherwise fail.
Verdict verdict_of_exit_code(int exit_code);

}  // namespace o2lab
