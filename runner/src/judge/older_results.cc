// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/older_results.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "base/text/strings.h"
#include "judge/fencing/fence_audit.h"

namespace o2lab {

namespace {

bool contains_nonempty_part(const std::string& text, const std::string& part) {
  return !part.empty() && contains(text, part);
}

bool classify_as_kernel_report(Finding& finding, const CaseResult& result) {
  for (const CaseKernelReport& report : result.kernel_reports) {
    if (!contains_nonempty_part(finding.text, report.title)) continue;
    finding.kind = FindingKind::kernel_report;
    finding.nodes = {report.node};
    finding.at = report.at;
    finding.seen = report.title;
    return true;
  }
  return false;
}

/// Returns when the problem behind an audit finding began: the time in the event, or else the start of the
/// audit.
TimePoint audit_problem_start_time(const CaseResult& result, const Event& audit, size_t finding) {
  const auto ages = audit.fields.find("wrong_for_ns");
  if (ages != audit.fields.end() && ages->is_array() && finding < ages->size())
    return audit.at - Duration((*ages)[finding].get<int64_t>());
  for (const AuditResult& one : result.audits)
    if (one.name == audit.fields.value("name", "")) return audit.at - one.took;
  return audit.at;
}

bool classify_as_audit_finding(Finding& finding, const CaseResult& result, const std::vector<Event>& events) {
  int dead = 0;
  int survivor = 0;
  if (const size_t at = finding.text.find("node"), by = finding.text.find(" after node");
      contains_nonempty_part(finding.text, " wrote to ") && by != std::string::npos &&
      std::sscanf(finding.text.c_str() + at, "node%d wrote to", &dead) == 1 &&
      std::sscanf(finding.text.c_str() + by, " after node%d had begun to recover it", &survivor) == 1) {
    finding.audit = kNoWriteAfterFenceAuditName;
    finding.nodes = {dead, survivor};
    finding.kind = FindingKind::audit;
  }
  for (const Event& e : events) {
    if (!e.is(event_type::kAudit) || !e.fields.contains("findings")) continue;
    const nlohmann::json& found = e.fields["findings"];
    for (size_t i = 0; i < found.size(); ++i) {
      if (!found[i].is_string() || !contains_nonempty_part(finding.text, found[i].get<std::string>()))
        continue;
      finding.kind = FindingKind::audit;
      finding.audit = e.fields.value("name", "");
      finding.seen = found[i].get<std::string>();
      finding.at = audit_problem_start_time(result, e, i);
      return true;
    }
  }
  return finding.kind == FindingKind::audit;
}

bool classify_as_death(Finding& finding, const std::vector<Event>& events) {
  int node = 0;
  if (const size_t at = finding.text.find("node ");
      at != std::string::npos && std::sscanf(finding.text.c_str() + at, "node %d died", &node) == 1)
    for (const Event& e : events)
      if (e.is(event_type::kNodeDied) && e.node == node &&
          contains_nonempty_part(finding.text, "by " + e.fields.value("cause", "?"))) {
        finding.kind = FindingKind::death;
        finding.nodes = {node};
        finding.at = e.at;
        finding.seen = e.fields.value("cause", "");
        return true;
      }
  return false;
}

/// Returns the expected deaths that did not happen in time, unless the case was aborted before their
/// deadline.
std::vector<Finding> expected_deaths_that_did_not_occur(const CaseResult& result,
                                                        const std::vector<Event>& events) {
  std::vector<Finding> out;
  for (const Event& e : events) {
    if (!e.is(event_type::kExpectedDeath)) continue;
    const std::string cause = e.fields.value("cause", "?");
    const TimePoint latest = e.at + Duration(e.fields.value("to_ns", int64_t{0}));
    const bool settled = std::any_of(events.begin(), events.end(), [&](const Event& d) {
      if (d.at < e.at || d.at > latest || d.node != e.node) return false;
      return (d.is(event_type::kNodeDied) && d.fields.value("cause", "") == cause) ||
             d.is(event_type::kPowerOff);
    });
    if (latest >= result.ended || settled) continue;
    Finding finding{fmt::format("node {} did not die by {}", e.node, cause)};
    finding.kind = FindingKind::missing_death;
    finding.nodes = {e.node};
    finding.at = latest;
    finding.expected = cause;
    out.push_back(std::move(finding));
  }
  return out;
}

/// Returns when the case was aborted, which is when the lab began to power off running nodes.
TimePoint case_abort_time(const CaseResult& result, const std::vector<Event>& events) {
  TimePoint at = result.ended;
  for (const Event& e : events)
    if (e.is(event_type::kPowerOff) && e.at < at &&
        std::none_of(events.begin(), events.end(), [&](const Event& cut) {
          return cut.kind == event_type::kPowerCut.kind && cut.node == e.node && cut.at <= e.at &&
                 e.at - cut.at < 5s;
        }))
      at = e.at;
  return at;
}

/// Estimates when a finding was made: at the start of the step that its text names, or else at the time when
/// the case was aborted.
TimePoint estimate_finding_time(const Finding& finding, const CaseResult& result,
                                const std::vector<Event>& events) {
  constexpr std::string_view mark = "(while: ";
  if (const size_t step = finding.text.find(mark); step != std::string::npos)
    for (auto e = events.rbegin(); e != events.rend(); ++e)
      if (const std::string text = e->fields.value("text", "");
          e->is(event_type::kCaseStep) && finding.text.compare(step + mark.size(), text.size(), text) == 0)
        return e->at;
  return case_abort_time(result, events);
}

}  // namespace

std::vector<Finding> findings_of(const CaseResult& result, const std::vector<Event>& events) {
  const bool has_kinds = std::any_of(result.messages.begin(), result.messages.end(),
                                     [](const Finding& one) { return one.kind != FindingKind::note; });
  if (has_kinds || !result.failed()) return result.messages;
  std::vector<Finding> out = result.messages;
  for (Finding& finding : out) {
    if (classify_as_kernel_report(finding, result) || classify_as_death(finding, events) ||
        classify_as_audit_finding(finding, result, events))
      continue;
    finding.kind = FindingKind::check;
    finding.at = estimate_finding_time(finding, result, events);
  }
  for (const Event& e : events) {
    if (!e.is(event_type::kIntervalMeasured) || e.fields.value("ok", true)) continue;
    out.push_back({e.fields.value("name", "")});
    out.back().kind = FindingKind::interval;
    out.back().at = e.at;
  }
  for (Finding& missing : expected_deaths_that_did_not_occur(result, events))
    out.push_back(std::move(missing));
  return out;
}

}  // namespace o2lab
