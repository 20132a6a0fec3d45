// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/case_summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "judge/failure/finding_id.h"
#include "judge/failure/headline.h"
#include "judge/fencing/fence_audit.h"
#include "report/events/event_display.h"
#include "report/html/case_bounds.h"
#include "report/text/text.h"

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
      // The death itself was expected. What the node logged before it is then not the problem.
      for (const DeathWindow& window : death_windows(result, events))
        if (window.missed && window.died_at == finding.at)
          return CaseSummaryEntry{*finding.at, text_without_step_suffix(finding)};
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

/// network_fault covers all links at once, so the events of the single links are left out.
bool is_injected_fault(const Event& e) {
  return timeline_symbol_of(e) == TimelineSymbol::fault && !e.is(event_type::kLinkPolicy);
}

std::string label_with_node(const Event& e) {
  return e.node > 0 ? fmt::format("node{}: {}", e.node, label_of(e)) : label_of(e);
}

std::vector<KeyEvent> key_events_of_missed_death(const DeathWindow& window,
                                                 const std::vector<Event>& events) {
  const std::string node = fmt::format("node{}", window.node);
  std::vector<KeyEvent> out;
  const auto decision = std::ranges::find_if(events, [&](const Event& e) {
    return e.node == window.node && e.at >= window.since &&
           e.at < window.died_at.value_or(window.missed_bound()) &&
           timeline_symbol_of(e) == TimelineSymbol::bad;
  });
  if (decision != events.end())
    out.push_back({decision->at, node, label_with_node(*decision), TimelineSymbol::info});
  if (!window.died_at) {
    out.push_back({window.missed_bound(), node, "bound: " + node + " has not died"});
    return out;
  }
  const bool early = window.died_early();
  out.push_back(
      {window.missed_bound(), node, fmt::format("bound: {} must be {}", node, early ? "alive" : "dead")});
  out.push_back({*window.died_at, node,
                 fmt::format("{} dies {:.1f} s too {}", node,
                             to_seconds(std::chrono::abs(*window.died_at - window.missed_bound())),
                             early ? "early" : "late")});
  return out;
}

}  // namespace

std::vector<CaseSummaryEntry> case_actions(const std::vector<Event>& events) {
  std::vector<CaseSummaryEntry> out;
  for (const Event& e : events)
    if (e.is(event_type::kCaseStep) || is_injected_fault(e)) out.push_back({e.at, label_with_node(e)});
  return out;
}

std::vector<std::string> case_expectations(const CaseResult& result, const std::vector<Event>& events) {
  std::vector<std::string> out;
  const TimeOrigin origin = time_origin(result, events);
  const std::vector<DeathWindow> windows = death_windows(result, events);
  for (const DeathWindow& window : windows)
    out.push_back(fmt::format("node{} dies by {} between {} and {}", fmt::join(window.nodes, " or node"),
                              window.cause, origin.text(window.since + window.earliest),
                              origin.text(window.since + window.latest)));
  for (const Interval& i : result.intervals)
    if ((i.lower || i.upper) && std::ranges::count(windows, &i, &DeathWindow::interval) == 0)
      out.push_back(fmt::format("{}: {}", i.name, interval_bounds_text(i)));
  out.emplace_back("no other node dies, no kernel reports a fault, and the volumes are clean afterwards");
  return out;
}

std::optional<CaseSummaryEntry> first_problem(const CaseResult& result, const std::vector<Event>& events) {
  if (!result.failed()) return {};
  const std::vector<Finding> findings = findings_with_dated_deaths(result, events);
  std::optional<CaseSummaryEntry> first;
  for (const Finding& finding : findings)
    if (auto entry = summary_entry_for_finding(finding, result, events);
        entry && (!first || entry->at < first->at))
      first = std::move(entry);
  if (first || findings.empty()) return first;
  // A finding outside a step is dated only after the state of the nodes has been saved, which takes seconds.
  TimePoint at = findings.front().at.value_or(result.ended);
  for (const Event& e : events)
    if (e.is(event_type::kNodeStateSaved))
      at = std::min(at, e.at - std::chrono::duration_cast<Duration>(
                                   std::chrono::duration<double>(e.fields.value("seconds", 0.0))));
  return CaseSummaryEntry{at, to_truncated_line(headline_of(result, findings.front()), kMaxHeadlineBytes)};
}

std::vector<KeyEvent> key_events(const CaseResult& result, const std::vector<Event>& events) {
  const std::optional<CaseSummaryEntry> problem = first_problem(result, events);
  if (!problem) return {};
  const std::vector<DeathWindow> windows = death_windows(result, events);
  const auto missed = std::ranges::find(windows, true, &DeathWindow::missed);
  std::vector<KeyEvent> out;
  if (missed != windows.end()) out = key_events_of_missed_death(*missed, events);
  if (std::ranges::count(out, problem->at, &KeyEvent::at) == 0)
    out.push_back(
        {problem->at, problem->node > 0 ? fmt::format("node{}", problem->node) : "", problem->text});
  const auto fault = std::find_if(events.rbegin(), events.rend(), [&](const Event& e) {
    return e.at <= problem->at && is_injected_fault(e);
  });
  if (fault != events.rend())
    out.push_back({fault->at, timeline_lane_of(*fault), label_with_node(*fault), TimelineSymbol::fault});
  std::ranges::stable_sort(out, {}, &KeyEvent::at);
  return out;
}

}  // namespace o2lab
