// SPDX-License-Identifier: GPL-2.0-or-later
// Collects the failures, measurements, kernel reports and audit results of the running case.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "console/kernel_report.h"
#include "fault/schedule.h"
#include "judge/audit_result.h"
#include "judge/fence_oracle.h"
#include "judge/result.h"

namespace o2lab {

struct AckedFile;

/// Collects everything known about the running case, from its body, the reader threads and the audits. All
/// methods are thread-safe.
class CaseRecord {
 public:
  /// Clears the record before each attempt to run a case.
  void reset();

  void set_step(const std::string& text);
  std::string step() const;

  void fail(FailureClass failure, Finding finding);
  /// Records a failure of the case from a plain message and an optional source location.
  void fail(FailureClass failure, std::string text, const char* file = "", int line = 0);
  /// Fails the case for a kernel report. Unlike another failure, a report that shows a kernel bug is never
  /// blamed on slow nodes and retried.
  void fail_for_kernel_report(int node, TimePoint at, const std::string& title);
  /// Records a warning, which appears in CaseResult::warnings and does not change the verdict.
  void warn(Finding warning);
  /// Adds an entry to CaseResult::known_bugs.
  void note_known_bug(const std::string& id, const std::string& effect);
  void interval(Interval interval);
  /// Records a metric for the result of the case; see CaseResult::add_metric().
  void add_metric(const std::string& key, double value);
  /// Records the random fault schedule that the case is about to run.
  void schedule(Schedule schedule);
  std::optional<Schedule> schedule() const;
  /// Expects a kernel report of this kind whose title contains `text`. Such a report does not fail the case.
  /// If `kind` is empty, the first matching report determines the kind, so that expecting "gfs2" does not
  /// also accept a later oops in GFS2. With an empty `kind`, an oops or WARN matches only if its title starts
  /// with `text`.
  void expect_report(std::optional<ReportKind> kind, std::string text);
  /// Declares that a disk of this node returns errors from now on. A journal abort caused by these errors
  /// does not fail the case.
  void expect_io_errors(int node);
  std::set<int> nodes_with_failing_disk() const;
  /// Records a kernel report. Returns true if it fails the case, which it does unless it was expected.
  bool report(int node, const KernelReport& report);

  /// Returns findings for console lines that the kernel dropped. They matter only if the case would otherwise
  /// pass, because the lost lines may have contained a report.
  std::vector<Finding> lost_lines() const;

  /// Records that the user interrupted the run. Later failures are ignored as consequences of the interrupt,
  /// unless the case had already failed.
  void mark_interrupted();
  /// From now on, kernel reports that contain `text` are recorded but do not fail the case. An empty `text`
  /// matches all reports.
  void tolerate_reports(std::string text);
  /// Name in earlier releases.
  void only_note_reports(std::string text) { tolerate_reports(std::move(text)); }
  /// Undoes tolerate_reports() with the same `text`, for the reports that arrive from now on.
  void stop_tolerating_reports(const std::string& text);

  /// Expects the audit `name` to report at least one finding that contains `text`. Without a text, any
  /// finding matches, except a timeout of the audit itself.
  void expect_audit(std::string name, std::optional<std::string> text);
  /// Records the result of an audit. Unexpected findings fail the case with `failure_class`. If the case has
  /// already failed, fail() decides which failure class takes precedence.
  void audit(AuditResult result, FailureClass failure_class = FailureClass::kernel);
  bool has_audit(const std::string& name) const;
  /// Adds a file with acknowledged records, to be checked by the audit after the case.
  void add_acked(std::shared_ptr<const AckedFile> file);
  std::vector<std::shared_ptr<const AckedFile>> acked() const;

  bool failed() const;
  /// True if the user interrupted the case before it failed: it has no verdict.
  bool was_interrupted() const;
  /// Returns the first kernel report that failed the case as an Error, which aborts every wait of the case.
  /// Other failures need no such abort, because the case's own code detects them.
  std::optional<Error> interrupt_error() const;
  /// Returns a finding for each expected audit finding that was not made, and then for each expected kernel
  /// report that never came.
  std::vector<Finding> unmet_expectations() const;
  /// Name in earlier releases.
  std::vector<Finding> missing() const { return unmet_expectations(); }

  /// Copies the failure class, messages, intervals, metrics, kernel reports and audits into `result`.
  void copy_to(CaseResult& result) const;
  /// Name in earlier releases.
  void into(CaseResult& result) const { copy_to(result); }

 private:
  struct ExpectedReport {
    std::optional<ReportKind> kind;
    std::string text;
    bool seen = false;
  };
  mutable std::mutex mutex_;
  std::string current_step_;
  TimePoint step_started_at_;
  FailureClass failure_ = FailureClass::none;
  std::vector<Finding> messages_, warnings_;
  std::vector<Interval> measured_intervals_;
  std::map<std::string, double> metrics_;
  std::map<std::string, std::string> known_bugs_;
  std::optional<Schedule> fault_schedule_;
  std::vector<ExpectedReport> expected_reports_;
  std::vector<CaseKernelReport> kernel_reports_;
  std::vector<Finding> dropped_console_line_findings_;
  struct ExpectedFinding {
    std::string audit;
    std::string text;
    bool matches_timeout = false;
    bool seen = false;
  };
  std::vector<ExpectedFinding> expected_findings_;
  std::vector<AuditResult> audits_;
  std::vector<std::shared_ptr<const AckedFile>> files_with_acknowledged_writes_;
  std::optional<Error> kernel_report_abort_error_;
  bool interrupted_by_user_ = false;
  std::vector<std::string> tolerated_kernel_report_texts_;
  std::set<int> nodes_with_failing_disk_;  ///< numbers of the nodes whose disk returns errors
};

/// Combines the record of the running case with the checker of its expected node deaths.
struct CaseEvidence {
  CaseRecord record;
  FenceOracle oracle;
  /// Clears the record and the expected deaths before each attempt to run a case.
  void reset() {
    record.reset();
    oracle.reset();
  }
};

}  // namespace o2lab
