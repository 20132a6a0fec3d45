// SPDX-License-Identifier: GPL-2.0-or-later
// The history database, which stores the results of all runs for `history`, `compare`, `morning` and the HTML
// report.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "history/sqlite.h"
#include "report/events/case_events.h"
#include "report/html/extras.h"
#include "stats/stored_case.h"

namespace o2lab {

/// The history database, an SQLite file with the results of past runs. Several processes may write to it at
/// once. Each user has one default database, and each directory given with --results has a separate one (see
/// history/stored_runs.h).
class RunHistory {
 public:
  /// Returns $XDG_STATE_HOME/o2lab/history.db.
  static fs::path default_file();
  /// Opens or creates the database. Throws ErrorKind::input if a newer version of o2lab wrote it.
  explicit RunHistory(const fs::path& file = default_file());

  /// Stores a run with the findings and the measured times of its cases.
  /// First deletes the runs whose IDs are in `replaces`, in the same transaction, so that no case counts
  /// twice. For a resumed run, `replaces` includes the run's own ID. Returns false and changes nothing if the
  /// run is already stored.
  bool add(const RunResult& run, const fs::path& run_dir, const std::vector<std::string>& replaces = {});

  /// Copies from the database file `other` the runs whose directories are under `folder`. Does nothing if
  /// this database already has runs.
  void copy_runs_from(const fs::path& other, const fs::path& folder);

  /// Returns the earlier results of the cases of `run`, each on the same kernel flavour and topology. Reads
  /// the stored runs newest first, until it has found `max_runs` runs that contain at least half of these
  /// cases. A merged run counts as one run, although it is stored once per kernel and topology.
  EarlierResults earlier_results(const RunResult& run, int max_runs = 30);
  /// Results of the cases whose name matches an SQLite GLOB pattern (*, ?, [...]), oldest first.
  std::vector<StoredCase> cases(const std::string& name_pattern, const std::string& run_pattern = "*");
  /// Returns, for each combination of case, kernel flavour and topology, the results from its last `max_runs`
  /// runs that began before the wall time `before_ns`. Skips are counted separately. The results are ordered
  /// oldest first. With `joins_kernels`, the runs on all kernels count together.
  std::vector<StoredCase> earlier_cases(int64_t before_ns, int max_runs, bool joins_kernels = false);
  /// Returns the times of the last results with a verdict of each case, newest first. `flavour` and
  /// `topology` (RunResult::topology) select the results; an empty text selects all.
  std::vector<StoredTimes> recent_times(const std::string& flavour, const std::string& topology);
  /// Returns the kernel of a run with its commit and patches; empty for a run that an older release stored.
  KernelInfo kernel_of_run(const std::string& id);
  /// Returns unchecked_text() of these results. Older releases have stored nothing for it.
  std::string unchecked_text_of(const std::vector<StoredCase>& cases);
  /// Deletes all but the results of the last `max_runs` runs of each case.
  void prune(int max_runs);
  /// Ids of the runs that match an SQLite GLOB pattern, oldest first.
  std::vector<std::string> run_ids_matching(const std::string& pattern);
  /// All runs, oldest first.
  std::vector<StoredRun> stored_runs();
  /// Returns each distinct kernel report from the runs that began before the wall time `before_ns`, together
  /// with the first run in which the report occurred.
  std::vector<FirstSeenKernelReport> kernel_reports_before(int64_t before_ns);

 private:
  std::vector<StoredCase> read_cases(Statement& found);
  void read_costs(std::vector<StoredCase>& cases);
  bool has_details(const std::string& database = "main");
  void create_details_tables();
  void add_details(int64_t case_id, const CaseResult& result, const RunResult& run);
  void read_details(std::vector<StoredCase>& cases);
  Database db_;
};

/// Stores the run in `run_dir` in the history. Returns false if the run was already stored. Throws
/// ErrorKind::input if the directory holds no run.
bool import_run(RunHistory& history, const fs::path& run_dir);
/// Stores in the history a run that the caller has already read from `run_dir`. A merged run is stored as one
/// run per kernel and topology (leg), with the ID "RUN_ID-LEG".
bool import_run(RunHistory& history, RunResult run, const fs::path& run_dir);
/// Stores a merged run in the history. A stored run can have only one kernel, so a merged run with several
/// legs (kernel and topology groups) is stored as one run per leg, with the ID "RUN_ID-LEG". Also deletes the
/// stored runs whose IDs are in `replaces`. Returns false if all legs were already stored.
bool store_merged_run_in_history(RunHistory& history, const RunResult& run, const fs::path& run_dir,
                                 const std::vector<std::string>& replaces = {});

}  // namespace o2lab
