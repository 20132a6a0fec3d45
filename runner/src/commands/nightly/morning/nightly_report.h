// SPDX-License-Identifier: GPL-2.0-or-later
// The data of the nightly report (`o2lab morning`), which compares the latest nightly run with the history.
// In these files, "tonight" means the latest nightly run, which may consist of several runs.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bugs/accepted_costs.h"
#include "stats/comparison.h"
#include "stats/failure_rate.h"
#include "stats/rate_change.h"
#include "stats/stored_case.h"

namespace o2lab {

/// The confidence level of the statistical tests in the nightly report. If nothing has changed, the
/// probability of reporting any change of a failure rate is at most 1 %, however many cases are compared. The
/// same bound holds separately for durations.
constexpr double kNightlyConfidence = 0.99;

/// How often one case ran and failed in one stored run.
struct RunFailureRate {
  std::string run_id;
  std::string started;
  std::string kernel_hash;
  bool is_in_latest_nightly = false;  ///< the run belongs to the latest nightly run
  FailureRate rate;
};

/// How the latest results of a case compare with its history.
enum class CaseStatus { passes, new_failure, still_failing, known_failure, fixed, flaky, no_verdict };
const char* name_of(CaseStatus status);

/// The results of one case in the latest nightly run and in earlier runs.
struct NightlyCase {
  CaseKey key;
  CaseStatus status = CaseStatus::passes;
  FailureRate latest_failure_rate, earlier_failure_rate;
  std::vector<RunFailureRate> run_failure_rates;  ///< runs with a verdict, oldest first
  /// The index in `run_failure_rates` of the run in which the case began to fail, or began to pass again;
  /// nullopt if unknown.
  std::optional<size_t> status_change_run_index;
  /// The most likely change point of the failure rate over all runs. It is a rise if the case failed in the
  /// latest nightly run, otherwise a fall.
  FailureRateChange failure_rate_change;
  /// The result that the report links to. It is the last failure in the latest nightly run, if there is one.
  /// Otherwise it is the last earlier failure if the case is flaky, or else the last result.
  StoredCase linked_result;
  /// The run ID and case directory of each failure in the latest nightly run, oldest first.
  std::vector<std::pair<std::string, std::string>> failed_run_ids_and_dirs;
  std::vector<FindingStanding> findings;   ///< of the latest nightly run, the most urgent first
  std::vector<std::string> retry_reasons;  ///< why the latest nightly run has discarded attempts
  std::string explanation;                 ///< one sentence that explains `status`
  bool is_new = false;  ///< the case needs attention, and the previous nightly report did not show this
  /// The accelerator and the clock of an earlier failure, if the case has since run only with others.
  std::optional<AccelAndClock> unrepeated_failure;
  std::string unrepeated_shape;  ///< StoredCase::shape of that failure

  /// Returns the accelerator and the clock for a further run, if only that can decide the status.
  std::optional<AccelAndClock> rerun_needed_with() const;
  /// Returns the value of --shape for that run, or an empty string.
  const std::string& rerun_shape() const;
};

/// Sets the status of a case from its most urgent finding.
void classify_by_finding(NightlyCase& nightly_case, const FindingStanding& standing);

/// A significant change of one measured duration of a case, with the measurements from all runs.
struct DurationChange {
  struct Run {
    std::string id;
    std::string started;
    std::vector<double> seconds;
  };
  CaseKey key;
  std::string interval_name;  ///< name of the measured interval, or kWholeCaseIntervalName
  std::vector<Run> runs;      ///< the runs that measured the duration, oldest first
  size_t first_changed_run_index =
      0;  ///< index in `runs` of the first run after the change; earlier runs are the baseline
  std::vector<double> seconds_before, seconds_after;
  LocationShift shift;
  std::string linked_run_id;    ///< ID of the last run that measured the duration
  std::string linked_case_dir;  ///< directory of the case within the linked run
  bool is_new = false;          ///< the previous nightly report did not have enough data to show this change
};

/// The durations that changed significantly.
struct DurationChanges {
  size_t compared = 0;  ///< number of durations measured in both the latest nightly run and earlier runs
  size_t num_with_too_few_samples =
      0;  ///< number of durations with too few measurements for a statistical test
  /// The confidence level used for each duration. It is Bonferroni-corrected, so that the confidence
  /// intervals of all durations together reach kNightlyConfidence.
  double confidence_level_per_interval = 0;
  std::vector<DurationChange> slower, faster;
  /// change of the cases' total durations from earlier runs to the latest nightly run
  OverallDurationChange overall;
};

/// A count per operation that is higher in the latest nightly run than in earlier runs.
struct GrownCost {
  CaseKey key;
  CostComparison comparison;
  std::string linked_run_id, linked_case_dir;  ///< run and case directory of the last measurement
  bool is_new = false;  ///< the cost is not accepted, and the previous nightly report did not show it
};

/// A kernel report (such as an oops or a lockdep warning) that occurred in the latest nightly run.
struct NightlyKernelReport {
  ReportFingerprint fingerprint;
  std::string kind;
  size_t occurrence_count = 0;
  std::vector<std::string> cases, nodes, runs;     ///< where the report occurred, without duplicates
  std::string linked_run_id, linked_case_dir;      ///< run and case directory of one occurrence
  std::string first_seen_run_id, first_seen_time;  ///< ID and start time of the first run with this report
  bool is_new = false;
};

/// A case that has run before and is now skipped, or that ran in the previous week but not in the latest
/// nightly run, although other cases ran on the same kernel flavour and topology.
struct MissingCase {
  CaseKey key;
  std::string last_run_id,
      last_run_start_time;  ///< ID and start time of the last run with a verdict for the case
  std::string skip_reason;  ///< why the latest nightly run skipped the case; empty if it was not selected
  bool is_lost = false;     ///< the case was skipped for a reason of its own, and not for lack of time
  bool is_new = false;      ///< the case is lost, and was not in the run before
};

struct NightlyReport {
  std::vector<StoredRun> runs;     ///< the runs that make up the latest nightly run, oldest first
  std::vector<NightlyCase> cases;  ///< all cases of the latest nightly run, sorted by name
  DurationChanges duration_changes;
  std::vector<GrownCost> grown_costs;
  std::vector<NightlyKernelReport> kernel_reports;  ///< kernel reports, those never seen before first
  /// cases that ran in the previous week, but not in the latest nightly run
  std::vector<MissingCase> missing_cases;
  /// The combinations of kernel flavour and topology that ran in the previous week, but not in the latest
  /// nightly run. CaseKey::name is empty in these entries.
  std::vector<MissingCase> missing_configurations;
  /// IDs of the runs in `runs` or the results directory that did not finish
  std::vector<std::string> unfinished_run_ids;
  std::string unchecked;  ///< see unchecked_text()
  std::vector<const NightlyCase*> cases_with_status(CaseStatus status) const;
  bool has_anything_new() const;
};

/// Selects the runs that began in the 24 hours before the newest run ended. Returns nothing if the newest run
/// ended more than `max_age` before `now_ns` (wall time), which means that there was no nightly run.
std::vector<StoredRun> latest_nightly_runs(std::vector<StoredRun> runs, int64_t now_ns, Duration max_age);

/// Builds the nightly report. `night` holds the runs that make up the latest nightly run, and `tonight` holds
/// all their case results. `earlier` holds earlier results of the same cases. The results are ordered oldest
/// first. `known_reports` holds the kernel reports of earlier runs.
NightlyReport build_nightly_report(std::vector<StoredRun> night, const std::vector<StoredCase>& tonight,
                                   const std::vector<StoredCase>& earlier,
                                   const std::vector<FirstSeenKernelReport>& known_reports,
                                   const AcceptedCosts& accepted_costs = {},
                                   const BugRateLookup& bug_rate = {});

// The following functions each compute one section of the report for build_nightly_report().
std::vector<NightlyCase> classify_cases(const std::vector<StoredCase>& tonight,
                                        const std::vector<StoredCase>& earlier,
                                        const BugRateLookup& bug_rate);
DurationChanges find_duration_changes(const std::vector<StoredCase>& tonight,
                                      const std::vector<StoredCase>& earlier);
std::vector<GrownCost> find_grown_costs(const std::vector<StoredCase>& tonight,
                                        const std::vector<StoredCase>& earlier,
                                        const AcceptedCosts& accepted);
std::vector<NightlyKernelReport> group_kernel_reports(
    const std::vector<StoredCase>& tonight, const std::vector<StoredCase>& earlier,
    const std::vector<FirstSeenKernelReport>& known_reports);

/// Compares the failover phases of all cases together with the last earlier results of these cases.
std::vector<DurationChange> find_slower_phases(const std::vector<StoredCase>& tonight,
                                               const std::vector<StoredCase>& earlier, double host_slowdown);

}  // namespace o2lab
