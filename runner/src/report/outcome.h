// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether a run passed. `run`, `--resume`, `report` and `merge` share this rule, so that they agree
// on the exit code of the same run.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/journal.h"
#include "report/merge/legs.h"
#include "stats/failure_rate.h"

namespace o2lab {

/// The skip reasons of the cases that did not fit into the time of `o2lab run --budget`. They are read from
/// stored runs, so they must not change.
inline constexpr const char* kNotStartedForBudgetReason = "not started: the time budget is used up";
inline constexpr const char* kInterruptedByBudgetReason = "interrupted: the time budget is used up";
bool is_skipped_for_budget(const CaseResult& result);
/// True if the case was skipped because its run ended early, and not for a reason of its own.
bool is_skipped_by_end_of_run(const CaseResult& result, const RunResult& run);

/// Stores in the run the failure rates that `o2lab run --until-confident` estimated, as summary lines and as
/// JSON.
void store_rate_result(RunResult& run, const RateEstimator& question);

/// Returns one message for each pass condition that the run violates: a failure rate that was not shown to be
/// below --rate, or skipped cases if `no_skips` (--no-skips) is set.
std::vector<std::string> unmet_pass_conditions(const RunResult& run, bool no_skips);

/// Builds the result of a run from its journal (progress.jsonl). Also records in the result whether the run
/// finished and which of --rate and --no-skips it violated.
RunResult run_from_journal(const Journal& journal);

/// Reads the result of a run from a run directory written by any o2lab release. The source is results.json,
/// or progress.jsonl if the run was killed before it wrote its reports. Also determines whether the run
/// finished and which of --rate and --no-skips it violated. Throws ErrorKind::input if the directory holds no
/// run.
RunResult read_run(const fs::path& run_dir);

/// Returns the reasons why the run fails regardless of the verdicts of its cases, one line each.
std::vector<std::string> run_level_failures(const RunResult& run);
/// Returns the reasons from run_level_failures() as failed cases of a synthetic suite "o2lab", or nullopt if
/// there are none. CI systems that read JUnit or KTAP notice only failed cases.
std::optional<Suite> run_level_failures_as_suite(const RunResult& run);

/// Returns the exit code of a run: 1 if a case failed or run_level_failures() is not empty, 4 if no case ran,
/// otherwise 0. Failures of a case do not count if its failure rate is below the limit given with --rate.
/// A stored RunConclusion takes the place of the verdicts.
int exit_code_of(const RunResult& run);

}  // namespace o2lab
