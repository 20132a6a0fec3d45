// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fence_order_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "judge/audits/node_event_audit.h"
#include "judge/events/timeline.h"
#include "judge/fencing/fence_audit.h"
#include "judge/fencing/membership_declarations.h"
#include "judge/fencing/sbd_record.h"
#include "judge/fencing/unjudged_deaths.h"

namespace o2lab {

namespace {

/// The period from one power-on of a node until the node stopped.
struct NodeBootPeriod {
  TimePoint from = TimePoint::max();
  std::optional<TimePoint> gone;
};

NodeBootPeriod find_node_boot_period(const std::vector<Event>& timeline, int node, int incarnation) {
  NodeBootPeriod out;
  for (const Event& event : timeline) {
    if (event.node != node) continue;
    if (event.is(event_type::kPowerOn) && --incarnation == 0) out.from = event.at;
    if (event.is(event_type::kNodeGone) && incarnation == 0) {
      out.gone = event.at;
      break;
    }
  }
  return out;
}

/// Returns when the death of this boot of `node` was first confirmed. A confirmation by the power switch
/// applies to a boot that had ended by then, even if the switch has powered the node on again since.
std::optional<TimePoint> fence_confirmed_at(const std::vector<Event>& timeline, int node,
                                            const NodeBootPeriod& boot) {
  std::optional<TimePoint> first;
  for (const Event& event : timeline) {
    if (event.node != node || event.at < boot.from || !confirms_fence(event)) continue;
    if (event.source == event_source::kPower && (!boot.gone || event.at < *boot.gone)) continue;
    const TimePoint at = event.source == event_source::kSbd ? event.at - kMaxSbdSenderClockDrift : event.at;
    first = std::min(first.value_or(at), at);
  }
  return first;
}

/// Returns, for each observing node, its first down event about the node `dead` since it last saw that node
/// up. An up event before the journal replay `replay` discards the down event, which then belonged to an
/// earlier death. Events that follow an up event after `replay` are ignored, because they concern the next
/// boot of `dead`. That boot may have started before any node declared the previous one dead.
std::map<int, const Event*> first_down_event_by_observer(const std::vector<Event>& timeline, int dead,
                                                         const NodeBootPeriod& boot, TimePoint replay) {
  std::map<int, const Event*> out;
  std::set<int> returned;
  for (const Event& event : timeline) {
    if (event.node == dead || event.at < boot.from || !event.is(event_type::kMembershipChange) ||
        event.fields.value("class", "") != "global" ||
        event.fields.value("node", "") != std::to_string(dead) || returned.contains(event.node))
      continue;
    if (event.fields.value("event", "") == "down")
      out.try_emplace(event.node, &event);
    else if (event.at < replay)
      out.erase(event.node);
    else
      returned.insert(event.node);
  }
  return out;
}

/// Finds the last down event about a dead node that precedes the replay of its journal and is not followed by
/// an up event. The event must come from the replaying node or, on request, from any node. A down event for
/// the heartbeat region of the replayed volume is enough, because the node may be declared dead later in
/// other regions.
class DownEventBeforeReplayFinder {
 public:
  DownEventBeforeReplayFinder(const std::vector<Event>& declarations, std::map<std::string, int> regions)
      : timeline_(declarations), regions_(std::move(regions)) {}

  const Event* last(const Recovery& recovery, TimePoint from, bool any_observer = false) const {
    const Event* last = nullptr;
    for (const Event& event : timeline_)
      if ((any_observer || event.node == recovery.recovering_node) && event.node != recovery.dead_node &&
          event.at >= from && event.is(event_type::kMembershipChange) &&
          event.fields.value("node", "") == std::to_string(recovery.dead_node) &&
          event.at - timestamp_uncertainty_of(event) <= recovery.replay_started_at &&
          !is_other_region(event, recovery.volume))
        last = event.fields.value("event", "") == "down" ? &event : nullptr;
    return last;
  }

 private:
  bool is_other_region(const Event& event, int volume) const {
    if (volume == kUnknownVolume || event.fields.value("class", "") != "region") return false;
    const auto known = regions_.find(event.fields.value("region", ""));
    return known != regions_.end() && known->second != volume;
  }

  const std::vector<Event>& timeline_;
  const std::map<std::string, int> regions_;
};

std::string fence_order_error(const Event& down, int dead, const std::optional<TimePoint>& fence) {
  const std::string prefix = fmt::format("node{} declared node{} dead ", down.node, dead);
  if (!fence) return prefix + "and nobody had confirmed its fence";
  if (*fence >= down.at)
    return prefix + fmt::format("{:.3f} s before its fence was confirmed", to_seconds(*fence - down.at));
  if (!down.fields.contains("error_ns"))
    return prefix + "at an unknown time, because its clock was not measured";
  if (*fence >= down.at - timestamp_uncertainty_of(down))
    return prefix +
           fmt::format("{:.6f} s after its fence was confirmed, which is within the error of its clock",
                       to_seconds(down.at - *fence));
  return "";
}

}  // namespace

AuditResult audit_fence_order(const std::vector<Event>& timeline) {
  AuditResult result;
  result.name = kFenceBeforeDown;
  const std::vector<Recovery> recoveries = find_node_recoveries(timeline);
  std::map<std::pair<int, int>, TimePoint> deaths;  // by (node, incarnation): start of its first replay
  std::vector<NodeAndTime> replays;
  for (const Recovery& recovery : recoveries) {
    deaths.try_emplace({recovery.dead_node, recovery.dead_node_boot_number}, recovery.replay_started_at);
    replays.push_back({recovery.dead_node, recovery.replay_started_at});
  }
  const std::map<int, uint64_t> lost = lost_trace_events_by_node(timeline);
  const std::vector<Event> declarations = membership_declarations(timeline);
  const DownEventBeforeReplayFinder down_events_before(declarations,
                                                       volume_by_heartbeat_region_name(timeline));
  size_t down_events_seen = 0;
  // Each node death is checked once, even if its journals are replayed several times.
  for (const auto& [death, replay] : deaths) {
    const auto& [dead, incarnation] = death;
    const NodeBootPeriod boot = find_node_boot_period(timeline, dead, incarnation);
    std::map<int, const Event*> downs = first_down_event_by_observer(declarations, dead, boot, replay);
    for (const Recovery& recovery : recoveries) {
      if (recovery.dead_node != dead || recovery.dead_node_boot_number != incarnation) continue;
      if (lost.contains(recovery.recovering_node)) continue;  // the missing event may be among the lost ones
      const auto down = downs.find(recovery.recovering_node);
      if (const Event* before = down_events_before.last(recovery, boot.from)) {
        if (down == downs.end() || before->at < down->second->at) downs[recovery.recovering_node] = before;
      } else if (down == downs.end())
        result.findings.push_back(
            fmt::format("node{} replayed the journal of node{} without ever declaring it dead",
                        recovery.recovering_node, dead));
      // The node that recovers the lock domain makes the others take part (dlm_begin_reco_handler() in
      // fs/ocfs2/dlm/dlmrecovery.c), even if they have not been notified of the death.
      else if (down_events_before.last(recovery, boot.from, true) == nullptr)
        result.findings.push_back(fmt::format(
            "node{} replayed the journal of node{} {} before any node declared it dead",
            recovery.recovering_node, dead, human(down->second->at - recovery.replay_started_at)));
    }
    const auto fence = fence_confirmed_at(timeline, dead, boot);
    for (const auto& [observer, down] : downs) {
      ++down_events_seen;
      if (std::string error = fence_order_error(*down, dead, fence); !error.empty())
        result.findings.push_back(std::move(error));
    }
  }
  result.looked_at = fmt::format("{} deaths, declared {} times", deaths.size(), down_events_seen);
  for (const auto& [node, count] : lost)
    result.looked_at += fmt::format("; the trace of node{} lost {} events", node, count);
  if (!lost.empty() && result.findings.empty()) result.outcome = AuditResult::Outcome::skip;
  skip_audit_if_recovery_not_logged(result, timeline, replays, "a replay of its journal");
  return result;
}

}  // namespace o2lab
