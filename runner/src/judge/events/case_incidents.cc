// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/events/case_incidents.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/text/strings.h"
#include "incident/failover_spans.h"
#include "incident/measure_phases.h"
#include "incident/recovery_message.h"
#include "judge/events/case_deaths.h"
#include "judge/events/timeline.h"
#include "workload/blocked_operation.h"

namespace o2lab {
namespace {

std::optional<FailoverEvent> fence_event_of(const Event& event) {
  const bool is_request =
      (event.is(event_type::kPowerRequested) && event.fields.value("action", "") != "on") ||
      (event.is(event_type::kSbdMessage) && event.fields.value("kills", false));
  if (!is_request && !confirms_fence(event)) return std::nullopt;
  const bool by_sbd = event.source == event_source::kSbd;
  return FailoverEvent{
      .kind = is_request ? FailoverEvent::Kind::fence_requested : FailoverEvent::Kind::fence_confirmed,
      .peer = event.node,
      .observer = event.fields.value(by_sbd ? "from" : "by", 0),
      .text = fmt::format("fence of node{} by {} {}", event.node, by_sbd ? "sbd" : "the power switch",
                          is_request ? "requested" : "confirmed")};
}

/// A command counts if it names a mounted volume, and has no duration of its own.
std::optional<FailoverEvent> operation_event_of(const Event& event) {
  const bool is_command = event.is(event_type::kSshCommand);
  if (!is_command && !event.is(event_type::kOperationUnblocked)) return std::nullopt;
  const Duration waited = event.fields.value("ms", int64_t{0}) * 1ms;
  const std::string text = event.fields.value(is_command ? "command" : "operation", "");
  if (waited < kMinBlockedTime ||
      (is_command && (event.fields.value("status", nlohmann::json()) != 0 || !contains(text, "/mnt") ||
                      contains(text, "sleep") || text.starts_with("exec "))))
    return std::nullopt;
  return FailoverEvent{.kind = FailoverEvent::Kind::operation_completed,
                       .observer = event.node,
                       .waited = waited,
                       .is_single_call = !is_command,
                       .text = text};
}

std::optional<FailoverEvent> failover_event_of(const Event& event) {
  if (event.is(event_type::kConsoleLine)) {
    const std::string line = event.fields.value("text", "");
    std::optional<FailoverEvent> out = parse_recovery_message(line);
    if (out) {
      out->observer = event.node;
      out->text = line;
    }
    return out;
  }
  if (event.is(event_type::kMembershipChange)) {
    const std::string peer = event.fields.value("node", ""), change = event.fields.value("event", "");
    // A node that one region has lost can still be a member.
    if (event.fields.value("class", "") == "region" && parse_number<int>(peer) != event.node)
      return std::nullopt;
    return FailoverEvent{
        .kind = change == "down" ? FailoverEvent::Kind::node_down : FailoverEvent::Kind::node_up,
        .peer = parse_number<int>(peer),
        .observer = event.node,
        .text = fmt::format("o2hb reports node {} {}", peer, change)};
  }
  if (std::optional<FailoverEvent> fence = fence_event_of(event)) return fence;
  return operation_event_of(event);
}

/// A node that stops its heartbeat reports all nodes down, including itself. That detects no death.
void drop_events_of_leaving_nodes(std::vector<FailoverEvent>& events) {
  std::vector<std::pair<int, Duration>> leaves;
  for (const FailoverEvent& event : events)
    if (event.kind == FailoverEvent::Kind::node_down && event.peer == event.observer)
      leaves.emplace_back(event.observer, event.at);
  std::erase_if(events, [&](const FailoverEvent& event) {
    return event.kind == FailoverEvent::Kind::node_down &&
           std::ranges::any_of(leaves, [&](const auto& leave) {
             return leave.first == event.observer && std::chrono::abs(leave.second - event.at) < 200ms;
           });
  });
}

/// Returns whether the node's last change of its mounts before its death was an unmount.
bool has_unmounted_before(const std::vector<Event>& events, int node, TimePoint death) {
  bool has_unmounted = false;
  for (const Event& event : events) {
    if (event.at > death) break;
    if (event.node != node) continue;
    if (event.is(event_type::kPowerOn)) has_unmounted = false;
    if (!event.is(event_type::kConsoleLine)) continue;
    const std::string line = event.fields.value("text", "");
    if (contains(line, "ocfs2: Mounting device") || contains(line, "joining the lockspace group"))
      has_unmounted = false;
    if (contains(line, "ocfs2: Unmounting device") || contains(line, "release_lockspace final free"))
      has_unmounted = true;
  }
  return has_unmounted;
}

/// The survivors report a node down when it ends its heartbeat, which can be just after the lab has stopped
/// it.
void clear_phases_of_clean_leave(Incident& incident) {
  if (incident.fenced_itself || incident.phase(FailoverPhase::fence).begin ||
      incident.phase(FailoverPhase::lock_recovery).begin ||
      incident.phase(FailoverPhase::journal_replay).begin)
    return;
  incident.phases.fill({.absence_reason = "the node had unmounted before it stopped"});
}

/// A console is complete, so an eviction without a recovery shows that the recovery has hung before its
/// start.
void mark_lock_recovery_without_begin(Incident& incident, const std::vector<FailoverEvent>& steps) {
  IncidentPhase& recovery = incident.phase(FailoverPhase::lock_recovery);
  const std::optional<Duration> detected = incident.phase(FailoverPhase::detection).end;
  if (recovery.begin || !detected || incident.phase(FailoverPhase::journal_replay).begin) return;
  const Duration since = std::max(*detected, incident.phase(FailoverPhase::fence).end.value_or(*detected));
  if (std::ranges::none_of(steps, [&](const FailoverEvent& step) {
        return step.kind == FailoverEvent::Kind::node_down && step.peer == incident.node &&
               !step.volume.empty() && step.at >= *detected && step.at <= since + kMaxHandover;
      }))
    return;
  recovery.begin = since;
  recovery.absence_reason = "the node was evicted, but no lock recovery began";
}

/// Returns whether the events end, or all other nodes stop, before a phase that began at `begin` is overdue.
bool lacks_time_to_end(const std::vector<Event>& events, int dead_node, TimePoint begin) {
  if (events.back().at < begin + kMaxHandover) return true;
  std::set<int> survivors;
  for (const Event& event : events) {
    if (event.at > begin + kMaxHandover) break;
    if (event.is(event_type::kNodeDied))
      survivors.erase(event.node);
    else if (event.is(event_type::kConsoleLine) && event.at <= begin + 1s && event.node != dead_node)
      survivors.insert(event.node);
  }
  return survivors.empty();
}

/// The stack's bounds are those of the last phase before the recovery.
void add_stack_bounds(Incident& incident, const nlohmann::json& bounds) {
  const std::optional<Duration> silent_since = incident.phase(FailoverPhase::detection).begin;
  if (!silent_since) return;
  const bool is_fenced_by_peer = !incident.fenced_itself && incident.phase(FailoverPhase::fence).begin;
  IncidentPhase& phase = incident.phase(is_fenced_by_peer ? FailoverPhase::fence : FailoverPhase::detection);
  // With several regions, a heartbeat can go on until the node fences itself.
  const bool may_have_other_region = incident.fenced_itself && bounds.value("volumes", 1) > 1;
  phase.earliest_end = *silent_since + Duration(bounds.value("from_ns", int64_t{0}));
  phase.latest_end = (may_have_other_region ? incident.died_at : *silent_since) +
                     Duration(bounds.value("to_ns", int64_t{0}));
}

}  // namespace

std::vector<Incident> find_incidents(const std::vector<Event>& events, TimePoint origin) {
  std::vector<Incident> incidents = find_deaths_and_faults(events, origin);
  if (incidents.empty()) return {};
  std::vector<FailoverEvent> steps;
  for (const Event& event : events)
    if (std::optional<FailoverEvent> step = failover_event_of(event)) {
      step->at = event.at - origin;
      step->text = fmt::format("node{}: {}", step->observer, step->text);
      steps.push_back(std::move(*step));
    }
  drop_events_of_leaving_nodes(steps);
  measure_phases(incidents, steps);
  for (Incident& incident : incidents) {
    mark_lock_recovery_without_begin(incident, steps);
    if (has_unmounted_before(events, incident.node, origin + incident.died_at))
      clear_phases_of_clean_leave(incident);
    if (const FailoverSpans spans(incident); !spans.spans().empty() && !spans.total())
      incident.was_cut_short = lacks_time_to_end(events, incident.node, origin + spans.spans().back().begin);
  }
  const auto bounds =
      std::ranges::find_if(events, [](const Event& one) { return one.is(event_type::kStackBounds); });
  if (bounds != events.end())
    for (Incident& incident : incidents) add_stack_bounds(incident, bounds->fields);
  return incidents;
}

}  // namespace o2lab
