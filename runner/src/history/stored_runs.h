// SPDX-License-Identifier: GPL-2.0-or-later
// Connects run directories with the history: which database a run belongs to, which runs are stored, and how
// a command-line argument selects stored runs.
#pragma once

#include <string>
#include <vector>

#include "history/history.h"
#include "report/html/extras.h"

namespace o2lab {

/// Written by `run --known-bugs verify`.
inline constexpr const char* kOmissionsFileName = "omissions.txt";

/// The file that marks a run as an attempt of `o2lab repro` or `o2lab bisect` to reproduce a failure. The
/// file names the case or bug.
constexpr const char* kReproductionFileName = "reproduction.json";
/// Starts the first message of such a trial of `o2lab repro`.
constexpr const char* kReproducedOnGoodKernel =
    "the bug reproduced on the good kernel, which should not have it: ";
/// Returns why the verdicts of this run cannot be compared with those of other runs, or an empty string if
/// they can.
std::string not_comparable_reason(const fs::path& run_dir);
/// Returns whether the run is a shard of a nightly plan or was an input of `o2lab merge`. Such a run is not
/// stored in the history itself, because its results are stored with the merged run.
bool is_shard_or_already_merged(const fs::path& run_dir);
/// Opens the history database for the runs in the directory `results`. The repository's results/ uses the
/// user's default database. Any other directory has its own history.db, so that experiments do not appear in
/// the nightly report. When that file is created, the directory's runs are copied into it from the default
/// database. Throws ErrorKind::input if the directory does not exist.
RunHistory open_history(const fs::path& results);
/// Returns the file that open_history() would open. The file need not exist.
fs::path history_file_of(const fs::path& results);
/// Opens the history database that belongs to a command-line argument. If `run_argument` is a run directory
/// whose parent directory has a history.db, opens that file. Otherwise returns open_history(results).
RunHistory open_history_for_run(const std::string& run_argument, const fs::path& results);
/// Converts a command-line argument to a pattern of run IDs. A run directory is imported into the history,
/// and its ID is returned. Any other argument is returned unchanged. Throws ErrorKind::input if the directory
/// holds a run that must not be stored: see is_shard_or_already_merged() and not_comparable_reason().
std::string run_id_pattern_from_argument(RunHistory& history, const std::string& run_argument);
/// Returns the IDs of the stored runs that match a glob pattern. Throws ErrorKind::input if no run matches.
std::vector<std::string> matching_run_ids(RunHistory& history, const std::string& pattern);

/// Stores `run` in the history and returns the earlier results of its cases, for the HTML report.
/// Replaces any stored copy of the run, which may date from
/// before the run finished. Database errors are printed to stderr and do not affect the run.
EarlierResults store_in_history(const RunResult& run, const fs::path& run_dir);

/// Returns the IDs of those `runs` that did not finish. Older o2lab versions stored every run as finished, so
/// the journal in each run's directory is checked too, if the directory still exists.
std::vector<std::string> unfinished_runs(const std::vector<StoredRun>& runs);
/// Returns the IDs of the unfinished runs in `results` that were active at or after `since_ns` (wall time)
/// and have not been merged. This is the only way to find a killed run, because such a run is not in the
/// history.
std::vector<std::string> unfinished_runs_in(const fs::path& results, int64_t since_ns);

}  // namespace o2lab
