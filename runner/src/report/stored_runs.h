// SPDX-License-Identifier: GPL-2.0-or-later
// Connects run directories with the history: which database a run belongs to, which runs are stored, and how
// a command-line argument selects stored runs.
#pragma once

#include <string>
#include <vector>

#include "report/extras.h"
#include "report/history.h"

namespace o2lab {

/// File in a run directory of `o2lab repro` that names the failure to reproduce.
constexpr const char* kReproductionName = "reproduction.json";
/// Returns why the verdicts of this run cannot be compared with those of other runs, or an empty string if
/// they can.
std::string no_ordinary_run(const fs::path& run_dir);
/// Returns whether this run is a shard of a nightly plan or has already been merged. Its cases are then
/// stored with the merged run.
bool is_merge_part(const fs::path& run_dir);
/// Opens the history for the runs in the directory `results`. The repository's results/ uses the user's
/// history. Any other directory has its own history.db, so that experiments do not appear in the nightly
/// report. A new history.db starts with this directory's runs from the user's history. Throws an input error
/// if the directory does not exist.
RunHistory open_history(const fs::path& results);
/// Like open_history(), unless the command-line argument `runs` is a run directory whose parent directory has
/// a history.db. That database is opened then.
RunHistory open_history_for_run(const std::string& runs, const fs::path& results);
/// Converts a command-line argument to a pattern of run IDs. A run directory is imported into the history,
/// and its ID is returned. Any other argument is returned unchanged. Throws an input error if is_merge_part()
/// or not_comparable_reason() applies to the directory.
std::string resolve_run_argument(RunHistory& history, const std::string& runs);
/// Returns the IDs of the stored runs that match; throws an input error if there are none.
std::vector<std::string> matching_run_ids(RunHistory& history, const std::string& pattern);

/// Stores `run` in the history and returns the earlier results of its cases, for its report. `parts` comes
/// from split_events(). Replaces any stored version of the run, which may date from before the run finished.
/// Database errors are printed to stderr and do not affect the run.
Past remember(const RunResult& run, const fs::path& run_dir, const std::vector<CaseEvents>& parts);

/// Returns the IDs of the runs that did not finish. Older versions did not store that in the history, so this
/// also checks the run directories that still exist.
std::vector<std::string> unfinished_runs(const std::vector<StoredRun>& runs);
/// Returns the IDs of the unfinished runs in `results` that were active at or after `since_ns` (wall time)
/// and have not been merged. This is the only way to find a killed run, because such a run is not in the
/// history.
std::vector<std::string> unfinished_runs_in(const fs::path& results, int64_t since_ns);

}  // namespace o2lab
