// SPDX-License-Identifier: GPL-2.0-or-later
// Counts the verdicts of a run, and formats the counts and the run's duration.
#pragma once

#include <string>

#include "judge/result.h"

namespace o2lab {

struct VerdictCounts {
  int passed = 0;
  int failed = 0;  ///< cases with the verdict fail or error, not counting expected failures
  int skipped = 0;
  int errors = 0;             ///< cases with an infrastructure error; also counted in `failed`
  int expected_failures = 0;  ///< expected failures (cases/expected.toml); not included in `failed`
  int retried = 0;            ///< cases with more than one attempt, whatever the result
};

VerdictCounts count_results(const std::vector<CaseResult>& cases);

/// Returns the last line that a run prints, such as "12 passed, 1 failed, 2 skipped".
std::string summary_line(const VerdictCounts& counts);

/// Formats the duration of a run, such as "47.4 s". If the run used --clock, the nodes' clock (lab time) may
/// have run faster than real time, so both are given: "12.9 s real time, 47.4 s lab time (--clock auto)".
std::string run_duration_text(const RunResult& run);

}  // namespace o2lab
