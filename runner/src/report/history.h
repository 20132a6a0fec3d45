// SPDX-License-Identifier: GPL-2.0-or-later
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

/// Database of all runs, in an SQLite file that several processes may write to at once. Each user has one,
/// and so has each other folder used with --results (report/stored_runs.h).
class RunHistory {
 public:
  /// $XDG_STATE_HOME/o2lab/history.db.
  static fs::path default_file();
  /// Opens or creates the file; throws an input error if a newer version of o2lab
  /// made it.
  explicit RunHistory(const fs::path& file = default_file());

  /// Stores a run with the measured times of its cases (`parts`: from split_events()). If the run is there
  /// already, returns false and changes nothing. Deletes the runs `replaces` in the same transaction, so that
  /// no case counts twice; for a resumed run, these include the run itself.
  bool add(const RunResult& run, const fs::path& run_dir, const std::vector<CaseEvents>& parts,
           const std::vector<std::string>& replaces = {});

  /// Copies the runs below `folder` from the database `other`, unless this database already has runs.
  void copy_runs_from(const fs::path& other, const fs::path& folder);

  /// Returns the earlier results of the cases of `run`, each on the same kernel flavour and topology. Goes
  /// back until `most` runs had at least half of the cases. Legs of a merged run count as one run.
  Past before(const RunResult& run, int most = 30);
  /// Results of the cases whose name matches an SQLite GLOB pattern (*, ?, [...]), oldest first.
  std::vector<StoredCase> cases(const std::string& name_pattern, const std::string& run_pattern = "*");
  /// Results of each case, by kernel flavour and topology, from the last `most_runs` runs that had it and
  /// began before `before_ns`; oldest first.
  std::vector<StoredCase> earlier_cases(int64_t before_ns, int most_runs);
  /// Expected duration of each case on a kernel flavour in runs with that topology (RunResult::topology): the
  /// median of its last five runs with a verdict.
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

/// Stores the run in a run directory. Returns false if it was there already; throws an input error if the
/// directory holds no run.
bool import_run(RunHistory& history, const fs::path& run_dir);
/// The same for a run that has been read. Legs of a merged run are stored as separate runs "ID-LEG".
bool import_run(RunHistory& history, const RunResult& run, const fs::path& run_dir);

}  // namespace o2lab
