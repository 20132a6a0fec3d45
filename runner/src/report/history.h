// SPDX-License-Identifier: GPL-2.0-or-later
// The history database, which stores the results of all runs for `history`, `compare`, `morning` and the HTML
// report.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "report/case_events.h"
#include "report/extras.h"
#include "report/sqlite.h"
#include "stats/stored_case.h"

namespace o2lab {

/// An SQLite file that several processes may write to at once. Each user has one database. A directory given
/// with --results has its own (report/stored_runs.h).
class RunHistory {
 public:
  /// Returns $XDG_STATE_HOME/o2lab/history.db.
  static fs::path default_file();
  /// Opens or creates the file. Throws an input error if a newer version of o2lab wrote it.
  explicit RunHistory(const fs::path& file = default_file());

  /// Stores a run with the reaction times of its cases. `parts` comes from split_events(). If the run is
  /// already stored, returns false and changes nothing. Deletes the runs in `replaces` in the same
  /// transaction, so that no case counts twice. For a resumed run, `replaces` includes the run itself.
  bool add(const RunResult& run, const fs::path& run_dir, const std::vector<CaseEvents>& parts,
           const std::vector<std::string>& replaces = {});

  /// Copies the runs below `folder` from the database `other`, unless this database already has runs.
  void copy_runs_from(const fs::path& other, const fs::path& folder);

  /// Returns the earlier results of the cases of `run`, each on the same kernel flavour and topology. Reads
  /// backwards until it has found `max_runs` runs with at least half of the cases. The legs of a merged run
  /// count as one run.
  Past before(const RunResult& run, int max_runs = 30);
  /// Results of the cases whose name matches an SQLite GLOB pattern (*, ?, [...]), oldest first.
  std::vector<StoredCase> cases(const std::string& name_pattern, const std::string& run_pattern = "*");
  /// Returns the results of each case, kernel flavour and topology from its last `max_runs` runs that began
  /// before `before_ns`, oldest first.
  std::vector<StoredCase> earlier_cases(int64_t before_ns, int max_runs);
  /// Returns the expected duration of each case on this kernel flavour and topology (RunResult::topology).
  /// The estimate is the median of its last five runs with a verdict.
  std::map<std::string, Duration> durations(const std::string& flavour, const std::string& topology);
  /// Ids of the runs that match an SQLite GLOB pattern, oldest first.
  std::vector<std::string> runs(const std::string& pattern);
  /// All runs, oldest first.
  std::vector<StoredRun> stored_runs();
  /// Kernel reports from runs that began before `before_ns`, each with its first run.
  std::vector<SeenReport> reports_before(int64_t before_ns);

 private:
  std::vector<StoredCase> read_cases(Statement& found);
  Database db_;
};

/// Stores the run that is in `run_dir`. Returns false if it was already stored. Throws an input error if the
/// directory holds no run.
bool import_run(RunHistory& history, const fs::path& run_dir);
/// Stores a run that has already been read. The legs of a merged run are stored as separate runs "ID-LEG".
bool import_run(RunHistory& history, const RunResult& run, const fs::path& run_dir);

}  // namespace o2lab
