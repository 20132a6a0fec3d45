// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/case_record.h"

#include <algorithm>
#include <utility>

#include "base/text/strings.h"
#include "console/report_rules.h"
#include "judge/audits/audit_table.h"
#include "judge/failure/finding_id.h"

namespace o2lab {

namespace {

/// Returns whether a kernel report matches an expectation that gives only a text and no ReportKind. The title
/// of a crash contains a function name, in which "gfs2" or "withdraw" could occur by chance. The title of a
/// crash must therefore start with `text`.
bool matches_expectation_of_any_report_kind(const KernelReport& report, const std::string& text) {
  const bool is_crash = is_fault(report.kind) && report.kind != ReportKind::ocfs2_error;
  return is_crash ? report.title.starts_with(text) : report.kind < ReportKind::boot;
}

}  // namespace

void CaseRecord::reset() {
  const std::lock_guard lock(mutex_);
  current_step_.clear();
  failure_ = FailureClass::none;
  messages_.clear();
  warnings_.clear();
  measured_intervals_.clear();
  metrics_.clear();
  known_bugs_.clear();
  fault_schedule_.reset();
  expected_reports_.clear();
  kernel_reports_.clear();
  dropped_console_line_findings_.clear();
  kernel_report_abort_error_.reset();
  interrupted_by_user_ = false;
  tolerated_kernel_report_texts_.clear();
  nodes_with_failing_disk_.clear();
  expected_findings_.clear();
  audits_.clear();
  files_with_acknowledged_writes_.clear();
}

void CaseRecord::set_step(const std::string& text) {
  const std::lock_guard lock(mutex_);
  if (text != current_step_) step_started_at_ = Clock::now();
  current_step_ = text;
}

std::string CaseRecord::step() const {
  const std::lock_guard lock(mutex_);
  return current_step_;
}

void CaseRecord::fail(FailureClass failure, std::string text, const char* file, int line) {
  Finding finding{std::move(text), file, line};
  finding.kind = default_finding_kind(failure);
  fail(failure, std::move(finding));
}

void CaseRecord::fail(FailureClass failure, Finding finding) {
  const std::lock_guard lock(mutex_);
  if (interrupted_by_user_) return;
  // The first failure decides the class, with two exceptions. A kernel report takes precedence, because other
  // failures often follow from it. Data loss takes precedence over an infrastructure error, which would only
  // cause a retry.
  if (failure_ == FailureClass::none || failure == FailureClass::kernel ||
      (failure_ == FailureClass::infra && finding.of_data))
    failure_ = failure;
  finding.failure = failure;
  // An audit finds what was wrong before it started. A check fails when its command ends.
  if (!finding.at)
    finding.at =
        finding.kind == FindingKind::audit && !current_step_.empty() ? step_started_at_ : Clock::now();
  finding.step = current_step_;
  // The name of the current step is appended to the finding. If the finding has a `legacy_text`, the step is
  // appended there, because `text` already names the step.
  std::string& with_step = finding.legacy_text.empty() ? finding.text : finding.legacy_text;
  with_step += step_suffix(current_step_);
  // The same node death may be reported twice: by the code that waited for it, and by FenceOracle::verdict()
  // at the end of the case.
  const bool is_duplicate = std::any_of(messages_.begin(), messages_.end(), [&](const Finding& one) {
    return one.text == finding.text && one.file == finding.file && one.line == finding.line;
  });
  if (is_duplicate) return;
  // A kernel report is complete only some time after its first line, so it can arrive after a timeout that it
  // has caused. Summaries show the first finding, which should be the cause.
  const auto position = finding.kind == FindingKind::kernel_report
                            ? std::ranges::find(messages_, FindingKind::timeout, &Finding::kind)
                            : messages_.end();
  messages_.insert(position, std::move(finding));
}

void CaseRecord::warn(Finding warning) {
  const std::lock_guard lock(mutex_);
  warnings_.push_back(std::move(warning));
}

void CaseRecord::note_known_bug(const std::string& id, const std::string& effect) {
  const std::lock_guard lock(mutex_);
  known_bugs_[id] = effect;
}

void CaseRecord::interval(Interval interval) {
  const std::lock_guard lock(mutex_);
  measured_intervals_.push_back(std::move(interval));
}

void CaseRecord::add_metric(const std::string& key, double value) {
  const std::lock_guard lock(mutex_);
  metrics_[key] = value;
}

void CaseRecord::schedule(Schedule schedule) {
  const std::lock_guard lock(mutex_);
  fault_schedule_ = std::move(schedule);
}

std::optional<Schedule> CaseRecord::schedule() const {
  const std::lock_guard lock(mutex_);
  return fault_schedule_;
}

void CaseRecord::expect_report(std::optional<ReportKind> kind, std::string text) {
  const std::lock_guard lock(mutex_);
  expected_reports_.push_back({kind, std::move(text)});
}

void CaseRecord::expect_io_errors(int node) {
  const std::lock_guard lock(mutex_);
  nodes_with_failing_disk_.insert(node);
}

std::set<int> CaseRecord::nodes_with_failing_disk() const {
  const std::lock_guard lock(mutex_);
  return nodes_with_failing_disk_;
}

bool CaseRecord::report(int node, const KernelReport& report) {
  // These known false positives of fs/dlm are not recorded. Recording one would make a kernel taint from an
  // unseen report look explained, and the result would show it in place of a later report.
  if (is_dlm_srcu_false_positive(report.text) ||
      (report.title == "WARNING in dlm_add_requestqueue" && contains(report.text, kDlmMemcpyFalsePositive)))
    return false;
  {
    const std::lock_guard lock(mutex_);
    if (is_fault(report.kind))
      kernel_reports_.push_back({node, report.at, name_of(report.kind), report.title, report.text});
    if (report.kind == ReportKind::lost_lines) {
      Finding lost{fmt::format("node {}: {}: a report may have been among them", node, report.title)};
      lost.kind = FindingKind::lab;
      lost.nodes = {node};
      lost.at = report.at;
      dropped_console_line_findings_.push_back(std::move(lost));
      return false;
    }
    ExpectedReport* match = nullptr;
    for (ExpectedReport& expected : expected_reports_)
      if ((expected.kind ? expected.kind == report.kind
                         : matches_expectation_of_any_report_kind(report, expected.text)) &&
          contains(report.title, expected.text) && (match == nullptr || match->seen))
        match = &expected;
    if (match != nullptr) {
      match->kind = report.kind;
      match->seen = true;
      return false;
    }
    const bool caused_by_disk_fault = report.kind == ReportKind::ocfs2_error &&
                                      nodes_with_failing_disk_.count(node) > 0 &&
                                      follows_from_io_errors(report.title);
    const bool tolerated =
        caused_by_disk_fault ||
        std::any_of(tolerated_kernel_report_texts_.begin(), tolerated_kernel_report_texts_.end(),
                    [&](const std::string& text) { return contains(report.text, text); });
    if (!is_fault(report.kind) || tolerated || interrupted_by_user_) return false;
    if (!kernel_report_abort_error_)
      kernel_report_abort_error_ = Error(ErrorKind::kernel, fmt::format("node {}: {}", node, report.title));
  }
  fail_for_kernel_report(node, report.at, report.title);
  return true;
}

void CaseRecord::fail_for_kernel_report(int node, TimePoint at, const std::string& title) {
  Finding finding{fmt::format("node {}: {}", node, title)};
  finding.kind = FindingKind::kernel_report;
  finding.nodes = {node};
  finding.at = at;
  finding.seen = title;
  fail(FailureClass::kernel, std::move(finding));
}

std::vector<Finding> CaseRecord::lost_lines() const {
  const std::lock_guard lock(mutex_);
  return dropped_console_line_findings_;
}

void CaseRecord::mark_interrupted() {
  const std::lock_guard lock(mutex_);
  interrupted_by_user_ = interrupted_by_user_ || failure_ == FailureClass::none;
}

void CaseRecord::tolerate_reports(std::string text) {
  const std::lock_guard lock(mutex_);
  tolerated_kernel_report_texts_.push_back(std::move(text));
}

void CaseRecord::stop_tolerating_reports(const std::string& text) {
  const std::lock_guard lock(mutex_);
  std::erase(tolerated_kernel_report_texts_, text);
}

bool CaseRecord::failed() const {
  const std::lock_guard lock(mutex_);
  return failure_ != FailureClass::none || interrupted_by_user_;
}

bool CaseRecord::was_interrupted() const {
  const std::lock_guard lock(mutex_);
  return interrupted_by_user_;
}

std::optional<Error> CaseRecord::interrupt_error() const {
  const std::lock_guard lock(mutex_);
  return kernel_report_abort_error_;
}

void CaseRecord::expect_audit(std::string name, std::optional<std::string> text) {
  const std::lock_guard lock(mutex_);
  const bool has_text = text.has_value();
  expected_findings_.push_back({std::move(name), std::move(text).value_or(""), has_text});
}

bool CaseRecord::has_audit(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(audits_.begin(), audits_.end(), [&](const AuditResult& a) { return a.name == name; });
}

void CaseRecord::audit(AuditResult result, FailureClass failure_class) {
  std::vector<Finding> unexpected;
  {
    const std::lock_guard lock(mutex_);
    for (size_t i = 0; i < result.findings.size(); ++i) {
      const std::string& found = result.findings[i];
      const bool is_timeout = result.timed_out && i + 1 == result.findings.size();
      const auto expected =
          std::find_if(expected_findings_.begin(), expected_findings_.end(), [&](const ExpectedFinding& e) {
            return e.audit == result.name && (e.matches_timeout || !is_timeout) && contains(found, e.text);
          });
      if (expected != expected_findings_.end()) {
        expected->seen = true;
        continue;
      }
      unexpected.push_back({fmt::format("audit {}: {}", result.name, found)});
      unexpected.back().kind = FindingKind::audit;
      unexpected.back().audit = result.name;
      unexpected.back().seen = found;
      unexpected.back().of_data = is_data_audit(result.name) && !is_timeout;
      if (i < result.wrong_since.size()) unexpected.back().at = result.wrong_since[i];
      if (i < result.finding_nodes.size()) unexpected.back().nodes = result.finding_nodes[i];
    }
    if (!result.findings.empty())
      result.outcome = unexpected.empty() ? AuditResult::Outcome::expected : AuditResult::Outcome::fail;
    if (!result.missing_evidence.empty())
      warnings_.push_back(
          {.text = fmt::format("audit {}: {}", result.name, std::exchange(result.missing_evidence, {})),
           .audit = result.name});
    audits_.push_back(result);
  }
  for (Finding& one : unexpected) fail(failure_class, std::move(one));
}

std::vector<Finding> CaseRecord::unmet_expectations() const {
  const std::lock_guard lock(mutex_);
  std::vector<Finding> out;
  const auto add = [&](FindingKind kind, std::string text, const std::string& expected) {
    out.push_back({std::move(text)});
    out.back().kind = kind;
    out.back().expected = expected;
  };
  for (const ExpectedFinding& expected : expected_findings_)
    if (!expected.seen) {
      add(FindingKind::missing_finding,
          fmt::format("expected the audit {} to find {}, but it did not", expected.audit,
                      expected.text.empty() ? "something" : '"' + expected.text + '"'),
          expected.text);
      out.back().audit = expected.audit;
    }
  for (const ExpectedReport& expected : expected_reports_)
    if (!expected.seen)
      add(FindingKind::missing_report,
          fmt::format("expected a {} report with \"{}\", but none came",
                      expected.kind ? name_of(*expected.kind) : "kernel", expected.text),
          expected.text);
  return out;
}

void CaseRecord::add_acked(std::shared_ptr<const AckedFile> file) {
  const std::lock_guard lock(mutex_);
  files_with_acknowledged_writes_.push_back(std::move(file));
}

std::vector<std::shared_ptr<const AckedFile>> CaseRecord::acked() const {
  const std::lock_guard lock(mutex_);
  return files_with_acknowledged_writes_;
}

void CaseRecord::copy_to(CaseResult& result) const {
  const std::lock_guard lock(mutex_);
  result.failure = failure_;
  result.messages = messages_;
  if (interrupted_by_user_) result.messages = {{"interrupted", "", 0}};
  result.warnings = warnings_;
  result.known_bugs = known_bugs_;
  result.intervals = measured_intervals_;
  for (const auto& [key, value] : metrics_) result.add_metric(key, value);
  result.kernel_reports = kernel_reports_;
  result.audits = audits_;
}

}  // namespace o2lab
