// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audits/node_event_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <tuple>

namespace o2lab {

namespace {

struct NodeUpDownEvent {
  int observer = 0;
  int node = 0;
  std::string region;  ///< the heartbeat region; empty for a global event, which covers all regions
  bool up = false;
};

std::optional<NodeUpDownEvent> parse_node_up_down_event(const Event& event) {
  if (!event.is(event_type::kMembershipChange)) return std::nullopt;
  const std::string number = event.fields.value("node", "");
  if (number.empty()) return std::nullopt;
  const bool global = event.fields.value("class", "") == "global";
  return NodeUpDownEvent{event.node, std::stoi(number), global ? "" : event.fields.value("region", "?"),
                         event.fields.value("event", "") == "up"};
}

/// Number of lost events in a line "CPU:0 [LOST 12 EVENTS]", which trace_pipe prints when its reader was too
/// slow (print_trace_line() in kernel/trace/trace.c). Counts 1 if the line has no number.
std::optional<uint64_t> parse_lost_trace_event_count(const Event& event) {
  if (!event.is(event_type::kTraceLine)) return std::nullopt;
  const std::string text = event.fields.value("text", "");
  const size_t at = text.find("[LOST ");
  if (at == std::string::npos || text.find("EVENTS]", at) == std::string::npos) return std::nullopt;
  return std::max<uint64_t>(1, std::strtoull(text.c_str() + at + 6, nullptr, 10));
}

/// The up and down events that one node has received about the other nodes.
struct EventsReceivedByNode {
  bool running = false;
  std::map<int, Event> last;  ///< the most recent global up or down event, by the node that it concerns
};

}  // namespace

bool is_membership_event(const Event& event) {
  return event.is(event_type::kPowerOn) || event.is(event_type::kNodeGone) ||
         parse_node_up_down_event(event).has_value() || parse_lost_trace_event_count(event).has_value();
}

std::map<int, uint64_t> lost_trace_events_by_node(const std::vector<Event>& timeline) {
  std::map<int, uint64_t> out;
  for (const Event& event : timeline)
    if (const auto lost = parse_lost_trace_event_count(event)) out[event.node] += *lost;
  return out;
}

AuditResult audit_up_down_events_alternate(const std::vector<Event>& timeline) {
  AuditResult result;
  result.name = kUpDownEventsAlternateAuditName;
  std::map<std::tuple<int, int, std::string>, bool> up;
  const std::map<int, uint64_t> lost = lost_trace_events_by_node(timeline);
  size_t seen = 0;
  for (const Event& event : timeline) {
    if (event.is(event_type::kPowerOn))
      std::erase_if(up, [&](const auto& entry) { return std::get<0>(entry.first) == event.node; });
    const auto received = parse_node_up_down_event(event);
    // A node whose trace buffer overflowed is not checked, because a seemingly missing up or down event may
    // only have been lost.
    if (!received || lost.count(received->observer) > 0) continue;
    ++seen;
    bool& is_up = up[{received->observer, received->node, received->region}];
    if (is_up == received->up) {
      result.wrong_since.push_back(event.at);
      result.findings.push_back(fmt::format("node{} got an event that node{} is {}{}, but it {}",
                                            received->observer, received->node, received->up ? "up" : "down",
                                            received->region.empty() ? "" : " in region " + received->region,
                                            received->up ? "already was" : "was not up before"));
    }
    is_up = received->up;
  }
  result.looked_at = fmt::format("{} node events", seen);
  for (const auto& [node, count] : lost)
    result.looked_at += fmt::format("; node{} is not judged, its trace lost {} events", node, count);
  if (seen == 0 || (!lost.empty() && result.findings.empty())) result.outcome = AuditResult::Outcome::skip;
  return result;
}

std::vector<std::string> unnoticed_deaths(const std::vector<Event>& timeline) {
  std::map<int, EventsReceivedByNode> observers;
  std::map<int, Event> deaths;
  const std::map<int, uint64_t> lost = lost_trace_events_by_node(timeline);
  for (const Event& event : timeline) {
    if (event.is(event_type::kPowerOn)) {
      observers[event.node] = {.running = true, .last = {}};
      deaths.erase(event.node);
    }
    if (event.is(event_type::kNodeGone)) {
      observers[event.node].running = false;
      deaths.insert_or_assign(event.node, event);
    }
    if (const auto received = parse_node_up_down_event(event); received && received->region.empty())
      observers[received->observer].last.insert_or_assign(received->node, event);
  }
  std::vector<std::string> out;
  for (const auto& [dead, death] : deaths) {
    const Event* first = nullptr;
    std::vector<int> uninformed;
    for (const auto& [number, observer] : observers) {
      const auto last = observer.last.find(dead);
      if (!observer.running || last == observer.last.end() || lost.count(number) > 0) continue;
      if (parse_node_up_down_event(last->second)->up)
        uninformed.push_back(number);
      else if (last->second.at > death.at && (first == nullptr || last->second.at < first->at))
        first = &last->second;
    }
    const std::string known = first == nullptr ? "no other node got one, either"
                                               : fmt::format("node{} got one {:.2f} s after its end",
                                                             first->node, to_seconds(first->at - death.at));
    for (const int number : uninformed)
      out.push_back(fmt::format("node{} got no event that node{} is down; {}", number, dead, known));
  }
  return out;
}

std::string node_events_incomplete_reason(const std::vector<Event>& timeline) {
  if (std::ranges::none_of(timeline, [](const Event& event) { return event.is(event_type::kNodeGone); }))
    return "";
  if (std::ranges::none_of(timeline,
                           [](const Event& event) { return parse_node_up_down_event(event).has_value(); }))
    return "a node died, but the kernels traced no node events";
  const std::map<int, uint64_t> lost = lost_trace_events_by_node(timeline);
  return lost.empty() ? "" : fmt::format("node{} is not judged, its trace lost events", lost.begin()->first);
}

}  // namespace o2lab
