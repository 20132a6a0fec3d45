// SPDX-License-Identifier: GPL-2.0-or-later
// Builds case results for tests through CaseRecord, so that they have the fields and texts of real ones.
#pragma once

#include <functional>
#include <string>

#include "judge/case_record.h"

namespace o2lab {

using Recording = std::function<void(CaseRecord&)>;

/// Returns the result of a case "Suite.Name" after `recording` has filled its record. It is a pass if nothing
/// failed.
inline CaseResult recorded(const std::string& full_name, const Recording& recording = {}) {
  CaseRecord record;
  if (recording) recording(record);
  CaseResult out;
  out.suite = full_name.substr(0, full_name.find('.'));
  out.name = full_name.substr(full_name.find('.') + 1);
  record.copy_to(out);
  out.verdict = out.failure == FailureClass::none ? Verdict::pass : Verdict::fail;
  return out;
}

/// Returns a pass whose first attempt was filled by `recording` and then retried.
inline CaseResult passed_after(const std::string& full_name, const Recording& recording) {
  CaseResult out = recorded(full_name);
  out.attempts = 2;
  const CaseResult first = recorded(full_name, recording);
  out.retried_findings = first.messages;
  out.retried_reports = first.kernel_reports;
  return out;
}

inline void record_report(CaseRecord& record, ReportKind kind, const std::string& title, int node = 1) {
  KernelReport report;
  report.kind = kind;
  report.title = title;
  report.text = title + "\n";
  record.report(node, report);
}

inline void record_audit(CaseRecord& record, const std::string& name, const std::string& finding) {
  AuditResult audit;
  audit.name = name;
  audit.findings = {finding};
  record.audit(audit);
}

inline void record_script_failure(CaseRecord& record, int line, const std::string& seen) {
  record.fail(FailureClass::expectation,
              {.text = seen, .file = "steps.sh", .line = line, .kind = FindingKind::check, .seen = seen});
}

inline void record_warning(CaseRecord& record) {
  record_report(record, ReportKind::warning, "WARNING in dlm_process_incoming_buffer");
}

inline void record_kasan(CaseRecord& record) {
  record_report(record, ReportKind::kasan, "KASAN: slab-use-after-free Write in dlm_put_lkb", 2);
}

inline void record_hung_task(CaseRecord& record) {
  record_report(record, ReportKind::hung_task, "hung task: cp in ocfs2_cluster_lock");
}

inline void record_timeout(CaseRecord& record) {
  record.fail(FailureClass::timeout, "waited 20 s for node2 to mount");
}

}  // namespace o2lab
