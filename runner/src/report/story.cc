// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/story.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "judge/fence_audit.h"
#include "judge/older_results.h"
#include "report/text.h"
#include "report/vocabulary.h"

namespace o2lab {
namespace {

/// Finds "node3 declares node2 down although it is running": the false event that leads to writes after a
/// fence.
std::optional<StoryEntry> false_death_event(int dead, int survivor, const std::vector<Event>& events) {
  bool runs = false;
  for (const Event& e : events) {
    if (e.node == dead && e.is(event_type::kPowerOn)) runs = true;
    if (e.node == dead && e.is(event_type::kNodeGone)) runs = false;
    if (runs && e.node == survivor && e.is(event_type::kMembershipChange) &&
        e.fields.value("class", "") == "global" && e.fields.value("event", "") == "down" &&
        e.fields.value("node", "") == std::to_string(dead))
      return StoryEntry{e.at,
                        fmt::format("node{} declares node{} down although it is running", survivor, dead)};
  }
  return {};
}

/// Prefers the last words of the node to the mere fact that it died.
StoryEntry entry_of_death(const Finding& finding, const std::vector<Event>& events) {
  const Event* told = nullptr;
  for (const Event& e : events) {
    if (e.node != finding.nodes.at(0)) continue;
    if (e.at <= *finding.at && *finding.at - e.at < 5s && mark_of(e) == Mark::bad) {
      told = &e;
      break;
    }
    if (e.is(event_type::kDeath) && e.at == *finding.at) told = &e;
  }
  if (told == nullptr) return {*finding.at, finding.text};
  return {told->at, fmt::format("node{} {}", told->node, label_of(*told)), told->node,
          told->source == event_source::kConsole ? told->fields.value("title", "") : ""};
}

/// Entry for a finding with a known time; nullopt for others, such as failed expectations, which only show
/// the effect of an earlier problem.
std::optional<StoryEntry> entry_of(const Finding& finding, const CaseResult& result,
                                   const std::vector<Event>& events) {
  switch (finding.kind) {
    case FindingKind::kernel_report:
      for (const CaseKernelReport& report : result.kernel_reports)
        if (report.at == finding.at && report.title == finding.seen)
          return StoryEntry{report.at, fmt::format("node{}: {}", report.node, report.title), report.node,
                            first_line(report)};
      return {};
    case FindingKind::death:
      return entry_of_death(finding, events);
    case FindingKind::missing_death:
      return StoryEntry{*finding.at,
                        fmt::format("node{} should have died by {} by now, but it is still running",
                                    finding.nodes.at(0), finding.expected)};
    case FindingKind::interval:
      return StoryEntry{*finding.at, one_line(finding.text, 300)};
    case FindingKind::audit:
      if (finding.audit == kNoWriteAfterFence && finding.nodes.size() == 2)
        if (auto entry = false_death_event(finding.nodes[0], finding.nodes[1], events)) return entry;
      if (!finding.at) return {};
      return StoryEntry{*finding.at, "audit: " + finding.seen};
    default:
      return {};
  }
}

}  // namespace

std::vector<StoryEntry> what_was_done(const std::vector<Event>& events) {
  std::vector<StoryEntry> out;
  for (const Event& e : events) {
    const bool step = e.is(event_type::kCaseStep);
    if (!step && mark_of(e) != Mark::fault) continue;
    if (e.is(event_type::kLinkPolicy)) continue;  // network_fault covers all links at once
    std::string text = label_of(e);
    if (e.node > 0) text = fmt::format("node{}: {}", e.node, text);
    out.push_back({e.at, std::move(text)});
  }
  return out;
}

std::vector<std::string> what_was_expected(const CaseResult& result, const std::vector<Event>& events) {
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
    if (i.lower || i.upper) out.push_back(fmt::format("{}: {}", i.name, bounds_of(i)));
  out.emplace_back("no other node dies, no kernel reports a fault, and the volumes are clean afterwards");
  return out;
}

std::optional<StoryEntry> first_wrong(const CaseResult& result, const std::vector<Event>& events) {
  if (!result.failed()) return {};
  const std::vector<Finding> findings = findings_of(result, events);
  std::optional<StoryEntry> first;
  for (const Finding& finding : findings)
    if (auto entry = entry_of(finding, result, events); entry && (!first || entry->at < first->at))
      first = std::move(entry);
  if (first || findings.empty()) return first;
  return StoryEntry{findings.front().at.value_or(result.ended), one_line(findings.front().text, 300)};
}

}  // namespace o2lab
