// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether a run passed. `run`, `--resume`, `report` and `merge` share this rule, so that they agree
// on the exit code of the same run.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/journal.h"
#include "report/legs.h"
#include "stats/failure_rate.h"

namespace o2lab {

/// Stores the result of --until-confident in the run.
void add_rate_answer(RunResult& run, const RateQuestion& question);

/// Returns one line for each condition that the run does not meet: --rate, and --no-skips if `no_skips`.
std::vector<std::string> unmet_conditions(const RunResult& run, bool no_skips);

/// Returns the run as recorded in progress.jsonl, with `unfinished` and `unmet` filled in.
RunResult run_from_journal(const Journal& progress);

/// Reads a run directory of any release: results.json, or progress.jsonl if the run was killed before it
/// wrote its reports. Fills in `unfinished` and `unmet`. Throws an input error if the directory holds no run.
RunResult read_run(const fs::path& run_dir);

/// Returns the reasons why the run fails regardless of the verdicts of its cases, one line each.
std::vector<std::string> run_problems(const RunResult& run);
/// Returns run_problems() as failed cases of a suite "o2lab", because readers of JUnit and KTAP evaluate only
/// cases.
std::optional<Suite> run_problems_suite(const RunResult& run);

/// Returns 1 if there are run_problems() or a case failed, 4 if nothing ran, otherwise 0. Failures of a case
/// whose rate is below --rate do not count.
int exit_code_of(const RunResult& run);

}  // namespace o2lab
