// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/case_summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "judge/fence_audit.h"
#include "judge/older_results.h"
#include "report/event_display.h"
#include "report/text.h"

namespace o2lab {
namespace {

/// Finds the event in which the node `survivor` declared the node `dead` to be down although that node was
/// still running. This false detection is the root cause when the audit finds disk writes from a node that
/// was considered fenced.
std::optional<CaseSummaryEntry> find_false_node_down_event(int dead, int survivor,
                                                           const std::vector<Event>& events) {
  bool is_running = false;
  for (const Event& e : events) {
    if (e.node == dead && e.is(event_type::kPowerOn)) is_running = true;
    if (e.node == dead && e.is(event_type::kNodeGone)) is_running = false;
    if (is_running && e.node == survivor && e.is(event_type::kMembershipChange) &&
        e.fields.value("class", "") == "global" && e.fields.value("event", "") == "down" &&
        e.fields.value("node", "") == std::to_string(dead))
      return CaseSummaryEntry{
          e.at, fmt::format("node{} declares node{} down although it is running", survivor, dead)};
  }
  return {};
}

/// Returns the summary entry for an unexpected node death. If the node logged an error event in the 5 s
/// before its death, the entry describes that event, because it usually shows the cause.
CaseSummaryEntry summary_entry_for_node_death(const Finding& finding, const std::vector<Event>& events) {
  const Event* chosen = nullptr;
  for (const Event& e : events) {
    if (e.node != finding.nodes.at(0)) continue;
    if (e.at <= *finding.at && *finding.at - e.at < 5s && timeline_symbol_of(e) == TimelineSymbol::bad) {
      chosen = &e;
      break;
    }
    if (e.is(event_type::kNodeDied) && e.at == *finding.at) chosen = &e;
  }
  if (chosen == nullptr) return {*finding.at, finding.text};
  return {chosen->at, fmt::format("node{} {}", chosen->node, label_of(*chosen)), chosen->node,
          chosen->source == event_source::kConsole ? chosen->fields.value("title", "") : ""};
}

/// Returns the summary entry for a finding whose exact time is known. Returns nullopt for other findings,
/// such as failed assertions, which show only the effect of an earlier problem.
std::optional<CaseSummaryEntry> summary_entry_for_finding(const Finding& finding, const CaseResult& result,
                                                          const std::vector<Event>& events) {
  switch (finding.kind) {
    case FindingKind::kernel_report:
      for (const CaseKernelReport& report : result.kernel_reports)
        if (report.at == finding.at && report.title == finding.seen)
          return CaseSummaryEntry{report.at, fmt::format("node{}: {}", report.node, report.title),
                                  report.node, first_line(report)};
      return {};
    case FindingKind::death:
      return summary_entry_for_node_death(finding, events);
    case FindingKind::missing_death:
      return CaseSummaryEntry{*finding.at,
                              fmt::format("node{} should have died by {} by now, but it is still running",
                                          finding.nodes.at(0), finding.expected)};
    case FindingKind::interval:
      return CaseSummaryEntry{*finding.at, to_truncated_line(finding.text, 300)};
    case FindingKind::audit:
      if (finding.audit == kNoWriteAfterFenceAuditName && finding.nodes.size() == 2)
        if (auto entry = find_false_node_down_event(finding.nodes[0], finding.nodes[1], events)) return entry;
      if (!finding.at) return {};
      return CaseSummaryEntry{*finding.at, "audit: " + finding.seen};
    default:
      return {};
  }
}

}  // namespace

std::vector<CaseSummaryEntry> case_actions(const std::vector<Event>& events) {
  std::vector<CaseSummaryEntry> out;
  for (const Event& e : events) {
    const bool step = e.is(event_type::kCaseStep);
    if (!step && timeline_symbol_of(e) != TimelineSymbol::fault) continue;
    if (e.is(event_type::kLinkPolicy)) continue;  // network_fault covers all links at once
    std::string text = label_of(e);
    if (e.node > 0) text = fmt::format("node{}: {}", e.node, text);
    out.push_back({e.at, std::move(text)});
  }
  return out;
}

std::vector<std::string> case_expectations(const CaseResult& result, const std::vector<Event>& events) {
  std::vector<std::string> out;
  for (const Event& e : events)
    if (e.is(event_type::kExpectedDeath)) {
      const auto seconds = [&](const char* key) {
        return to_seconds(e.at - result.started) + static_cast<double>(e.fields.value(key, int64_t{0})) / 1e9;
      };
      const std::vector<int> nodes = e.fields.value("one_of", std::vector<int>{e.node});
      if (nodes.empty() || nodes.front() != e.node) continue;
      out.push_back(fmt::format("node{} dies by {} between +{:.1f} s and +{:.1f} s",
                                fmt::join(nodes, " or node"), e.fields.value("cause", ""), seconds("from_ns"),
                                seconds("to_ns")));
    }
  for (const Interval& i : result.intervals)
    if (i.lower || i.upper) out.push_back(fmt::format("{}: {}", i.name, interval_bounds_text(i)));
  out.emplace_back("no other node dies, no kernel reports a fault, and the volumes are clean afterwards");
  return out;
}

std::optional<CaseSummaryEntry> first_problem(const CaseResult& result, const std::vector<Event>& events) {
  if (!result.failed()) return {};
  const std::vector<Finding> findings = findings_of(result, events);
  std::optional<CaseSummaryEntry> first;
  for (const Finding& finding : findings)
    if (auto entry = summary_entry_for_finding(finding, result, events);
        entry && (!first || entry->at < first->at))
      first = std::move(entry);
  if (first || findings.empty()) return first;
  return CaseSummaryEntry{findings.front().at.value_or(result.ended),
                          to_truncated_line(findings.front().text, 300)};
}

}  // namespace o2lab
