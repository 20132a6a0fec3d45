// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "report/extras.h"
#include "report/history.h"

namespace o2lab {

/// File in a run directory of `o2lab repro` that names the failure to reproduce.
constexpr const char* kReproductionName = "reproduction.json";
/// Returns why the verdicts of a run say nothing about its cases in other runs; empty if they do.
std::string no_ordinary_run(const fs::path& run_dir);
/// True if the cases of this run count in a merged run instead: it is a shard of a night, or was merged
/// already.
bool is_a_part(const fs::path& run_dir);
/// Returns the history for runs in this folder. For results/ of the repository that is the user's history.
/// Any other folder has its own, RESULTS/history.db, so that experiments do not appear in the morning report.
/// A new one starts with the runs of this folder from the user's history. Throws an input error if there is
/// no such folder.
RunHistory history_of(const fs::path& results);
/// The same, but `runs`, an argument of the command line, may be a run directory. Then this returns the
/// history of the folder that contains it, if there is one.
RunHistory history_with(const std::string& runs, const fs::path& results);
/// Converts an argument of the command line to a pattern of run IDs. A run directory is stored in the history
/// first, and its ID is returned; anything else is a pattern already. Throws an input error for a directory
/// with is_a_part() or no_ordinary_run().
std::string pattern_of(RunHistory& history, const std::string& runs);
/// Returns the IDs of the stored runs that match; throws an input error if there are none.
std::vector<std::string> known_runs(RunHistory& history, const std::string& pattern);

/// Stores `run` in the history and returns what earlier runs say about its cases, for its report. `parts`:
/// from split_events(). Replaces what is stored of the run, which may date from before it finished. Errors of
/// the history are printed to stderr and do not affect the run.
Past remember(const RunResult& run, const fs::path& run_dir, const std::vector<CaseEvents>& parts);

/// Returns the IDs of the runs that did not finish. Older versions did not store that in the history, so this
/// also checks the run directories that still exist.
std::vector<std::string> unfinished_runs(const std::vector<StoredRun>& runs);
/// Returns the IDs of the unfinished runs in `results` that were at work at or after `since_ns` (wall time)
/// and have not been merged. A killed run is only found this way: it is in no history.
std::vector<std::string> unfinished_runs_in(const fs::path& results, int64_t since_ns);

}  // namespace o2lab
