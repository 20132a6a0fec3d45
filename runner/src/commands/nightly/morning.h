// SPDX-License-Identifier: GPL-2.0-or-later
// The data of the nightly report (`o2lab morning`), which compares the latest nightly run with the history.
// In these files, "tonight" means the latest nightly run, which may consist of several runs.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "stats/comparison.h"
#include "stats/failure_rate.h"
#include "stats/rate_change.h"
#include "stats/stored_case.h"

namespace o2lab {

/// The confidence level for each kind of reported change. If nothing has changed, the probability of any
/// false alarm of that kind is at most 1 %, however many cases and durations are compared.
constexpr double kNightlyConfidence = 0.99;

/// The trials of one case in one run.
struct NightlyRunRate {
  std::string id;
  std::string started;
  std::string kernel_hash;
  bool tonight = false;  ///< the run belongs to the latest nightly run
  FailureRate rate;
};

/// How the latest results of a case compare with its history.
enum class CaseStatus { passes, new_failure, still_failing, known_failure, fixed, flaky, no_verdict };
const char* name_of(CaseStatus status);

/// The results of one case in the latest nightly run and in earlier runs.
struct NightlyCase {
  CaseKey key;
  CaseStatus status = CaseStatus::passes;
  FailureRate tonight, before;
  std::vector<NightlyRunRate> runs;  ///< runs with a verdict, oldest first
  /// The index in `runs` of the run in which the case began to fail, or began to pass again; nullopt if
  /// unknown.
  std::optional<size_t> since;
  /// The sharpest rise of the failure rate if the case failed tonight, otherwise the sharpest fall.
  RateChange change;
  /// The result that the report links to: tonight's last failure if there is one, otherwise the last earlier
  /// failure of a flaky case, otherwise tonight's last result.
  StoredCase shown;
  /// The run ID and case directory of each failure tonight, oldest first.
  std::vector<std::pair<std::string, std::string>> failures;
  std::string why;      ///< one sentence that explains `status`
  bool is_new = false;  ///< needs attention and was not in the previous nightly report
};

/// The measurements of one duration of a case in all runs that measured it.
struct DurationChange {
  struct Run {
    std::string id;
    std::string started;
    std::vector<double> seconds;
  };
  CaseKey key;
  std::string name;       ///< name of the interval, or kWholeCase
  std::vector<Run> runs;  ///< oldest first
  size_t since = 0;       ///< index in `runs`: this run and later ones are compared with those before
  std::vector<double> before, now;
  Shift shift;
  std::string linked_run;     ///< last run that measured the duration
  std::string linked_folder;  ///< directory of the case in that run
  bool is_new = false;        ///< the previous nightly report could not have shown this change
};

/// The durations that changed significantly.
struct DurationChanges {
  size_t looked_at = 0;  ///< number of durations that were measured both tonight and before
  size_t too_few = 0;    ///< how many of these have too few measurements for a comparison
  /// The confidence level of each single interval, chosen so that all intervals together reach
  /// kNightlyConfidence.
  double confidence = 0;
  std::vector<DurationChange> slower, faster;
  OverallChange overall;  ///< duration of whole cases: tonight's median compared with earlier
};

/// A kernel report (such as an oops or a lockdep warning) that occurred at least once tonight.
struct NightlyKernelReport {
  ReportFingerprint fingerprint;
  std::string kind;
  size_t count = 0;
  std::vector<std::string> cases, nodes, runs;  ///< where it occurred, without duplicates
  std::string linked_run, linked_folder;        ///< run and case directory of one occurrence
  std::string first_run, first_started;         ///< ID and start time of the run in which it first occurred
  bool is_new = false;
};

/// A case that ran in the last week but not tonight, although other cases ran on its flavour and topology.
struct MissingCase {
  CaseKey key;
  std::string run, started;  ///< ID and start time of the last run with a verdict for the case
  std::string reason;        ///< why the case was skipped tonight; empty if it was not selected at all
};

struct NightlyReport {
  std::vector<StoredRun> night;    ///< the runs that make up the latest nightly run, oldest first
  std::vector<NightlyCase> cases;  ///< all cases that ran tonight, by name
  DurationChanges times;
  std::vector<NightlyKernelReport> reports;  ///< new ones first
  std::vector<MissingCase> missing;          ///< single cases
  std::vector<MissingCase> not_run;          ///< whole flavours and topologies; their keys have no name
  std::vector<std::string> unfinished;       ///< IDs of tonight's runs that did not finish
  std::vector<const NightlyCase*> of(CaseStatus status) const;
  bool has_anything_new() const;
};

/// Selects the runs that began in the 24 hours before the newest run ended. Returns nothing if the newest run
/// ended more than `max_age` before `now_ns` (wall time), which means that there was no nightly run.
std::vector<StoredRun> latest_nightly_runs(std::vector<StoredRun> runs, int64_t now_ns, Duration max_age);

/// Builds the nightly report. `tonight` holds all results of the runs in `night`, and `earlier` holds earlier
/// results of the same cases. Both are ordered oldest first.
NightlyReport build_nightly_report(std::vector<StoredRun> night, const std::vector<StoredCase>& tonight,
                                   const std::vector<StoredCase>& earlier,
                                   const std::vector<SeenReport>& seen);

// The steps of build_nightly_report().
std::vector<NightlyCase> classify_cases(const std::vector<StoredCase>& tonight,
                                        const std::vector<StoredCase>& earlier);
DurationChanges find_duration_changes(const std::vector<StoredCase>& tonight,
                                      const std::vector<StoredCase>& earlier);
std::vector<NightlyKernelReport> group_kernel_reports(const std::vector<StoredCase>& tonight,
                                                      const std::vector<SeenReport>& seen);

}  // namespace o2lab
