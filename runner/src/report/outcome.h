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

/// Stores the answer to --until-confident in the run.
void add_rate_answer(RunResult& run, const RateQuestion& question);

/// Returns one line for each condition that the run does not meet: --rate, and --no-skips if `no_skips`.
std::vector<std::string> unmet_conditions(const RunResult& run, bool no_skips);

/// Returns the run as its progress.jsonl has it, with `unfinished` and `unmet` filled in.
RunResult run_from_progress(const Journal& progress);

/// Reads a run directory of any release: results.json, or progress.jsonl if the run was killed before it
/// wrote its reports. Fills in `unfinished` and `unmet`. Throws an input error if the directory holds no run.
RunResult read_run(const fs::path& run_dir);

/// Returns why the run fails whatever its cases did, one line each.
std::vector<std::string> run_problems(const RunResult& run);
/// The same as failed cases of the suite "o2lab", for JUnit and KTAP, whose readers look only at cases.
std::optional<Suite> run_problems_suite(const RunResult& run);

/// Returns 1 if there are run_problems() or a case failed, 4 if nothing ran, otherwise 0. Failures of a case
/// whose rate is below --rate do not count.
int exit_code_of(const RunResult& run);

}  // namespace o2lab
