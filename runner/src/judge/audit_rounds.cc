// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the rows of the table of audits. It knows none of them by name.
#include <algorithm>

#include "judge/audit.h"
#include "judge/audits.h"

namespace o2lab {

namespace {

bool applies(const Audit& audit, const Scene& scene) {
  return audit.applies == nullptr || audit.applies(scene);
}

/// True for an audit of nodes or volumes that has no result yet.
bool is_open(const Audit& audit, const Scene& scene) {
  return audit.when != Audit::When::ended && applies(audit, scene) && !scene.record.has_audit(audit.name);
}

void keep_result(Scene& scene, const Audit& audit, AuditResult result, FailureClass as) {
  const TimePoint now = Clock::now();
  result.name = audit.name;
  // A finding without a time of its own counts from the start of its audit.
  result.wrong_since.resize(result.findings.size(), now - result.took);
  nlohmann::json fields = {
      {"name", result.name}, {"looked_at", result.looked_at}, {"findings", result.findings}};
  for (const TimePoint since : result.wrong_since) fields["wrong_for_ns"].push_back((now - since).count());
  scene.events.add(0, "judge", "audit", std::move(fields));
  scene.record.audit(std::move(result), as);
}

void skip_audit(Scene& scene, const Audit& audit, const std::string& why) {
  AuditResult result;
  result.outcome = AuditResult::Outcome::skip;
  result.looked_at = why;
  keep_result(scene, audit, std::move(result), FailureClass::kernel);
}

}  // namespace

bool is_about_data(const std::string& audit) {
  return std::ranges::any_of(all_audits(),
                             [&](const Audit& one) { return one.of_data && audit == one.name; });
}

FailureClass late_class(const std::string& audit) {
  return is_about_data(audit) ? FailureClass::kernel : FailureClass::expectation;
}

void run_audits(Scene& scene, Audit::When when) {
  for (const Audit& audit : all_audits()) {
    if (audit.when != when || !applies(audit, scene)) continue;
    AuditResult result;
    const TimePoint begun = Clock::now();
    try {
      audit.look(scene, result);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::check && error.kind() != ErrorKind::timeout) throw;
      result.findings.emplace_back(error.what());
      result.timed_out = error.kind() == ErrorKind::timeout;
    }
    result.took = Clock::now() - begun;
    keep_result(scene, audit, std::move(result), FailureClass::kernel);
  }
}

void skip_audits(Scene& scene, const std::string& why) {
  for (const Audit& audit : all_audits())
    if (is_open(audit, scene)) skip_audit(scene, audit, why);
}

void run_late_audits(Scene& scene, Audit::When when) {
  const bool of_volumes = when == Audit::When::released;
  std::multimap<int, const Audit*> turns;
  for (const Audit& audit : all_audits())
    if (audit.after_failure > 0 && (audit.when == Audit::When::released) == of_volumes &&
        is_open(audit, scene))
      turns.emplace(audit.after_failure, &audit);
  const Deadline all = Deadline::in(of_volumes ? kLateFsck : kLateAsking);
  for (const auto& turn : turns) {
    const Audit& audit = *turn.second;
    const auto look = [&](AuditResult& result, Deadline until) {
      scene.late = until;
      audit.look(scene, result);
    };
    keep_result(scene, audit, make_late_audit(audit.name, all, look, of_volumes ? kLateFsck : kLateEach),
                late_class(audit.name));
  }
  scene.late.reset();
  for (const Audit& audit : all_audits())
    if (audit.after_failure == 0 && is_open(audit, scene))
      skip_audit(scene, audit, "after the failure: nothing was unmounted");
}

}  // namespace o2lab
