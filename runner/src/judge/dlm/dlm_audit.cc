// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "console/kernel_report.h"
#include "judge/fencing/sbd_record.h"
#include "judge/fencing/unjudged_deaths.h"
#include "stack/dlm_line.h"

namespace o2lab {

namespace {

/// The maximum delay between the consoles of two nodes. Each console reaches the host independently, so a
/// line about a cause may arrive after another node's line about the effect.
constexpr Duration kMaxConsoleLineDelay = 2s;

int volume_of_lockspace(const std::vector<Event>& timeline, const std::string& lockspace) {
  for (const Event& event : timeline) {
    if (!event.is(event_type::kVolumeUuid)) continue;
    const int volume = event.fields.value("volume", 0);
    if (lockspace == event.fields.value("region", "") ||
        lockspace == event.fields.value("gfs2_name", gfs2_volume_name(volume)))
      return volume;
  }
  return -1;
}

/// Returns when the member that `removal` removes from a lockspace had joined that lockspace. The member's
/// own "joining" console line is used if it precedes the other node's "added" line, because the member may
/// leave or die between the two lines.
TimePoint lockspace_join_time(const std::vector<Event>& timeline, const Event& removal,
                              const DlmLine& removed) {
  const auto last = [&](int node, DlmLine::Kind says, TimePoint until) {
    std::optional<TimePoint> at;
    for (const Event& event : timeline) {
      if (event.node != node || event.at >= removal.at || event.at > until) continue;
      const std::optional<DlmLine> line = parse_dlm_line(event);
      if (line && line->kind == says && line->lockspace == removed.lockspace &&
          (node == removed.member || line->member == removed.member))
        at = event.at;
    }
    return at;
  };
  const TimePoint added = last(removal.node, DlmLine::Kind::added, removal.at).value_or(TimePoint::min());
  return std::min(added,
                  last(removed.member, DlmLine::Kind::joining, added + kMaxConsoleLineDelay).value_or(added));
}

bool left_lockspace_voluntarily(const std::vector<Event>& timeline, const DlmLine& removed, TimePoint from,
                                TimePoint to) {
  return std::any_of(timeline.begin(), timeline.end(), [&](const Event& event) {
    if (event.node != removed.member || event.at < from || event.at > to + kMaxConsoleLineDelay) return false;
    const std::optional<DlmLine> line = parse_dlm_line(event);
    return line && line->kind == DlmLine::Kind::leaving && line->lockspace == removed.lockspace;
  });
}

/// Returns a finding text if the eviction came before the node's fence was confirmed, or an empty string.
std::string eviction_order_error(const std::vector<Event>& timeline, const Eviction& eviction) {
  bool ended = false, proven = false;
  for (const Event& event : timeline) {
    if (event.node != eviction.evicted_node || event.at < eviction.member_since || event.at > eviction.at)
      continue;
    if (event.is(event_type::kNodeGone)) ended = true;
    if (event.is(event_type::kPowerOn) ||
        (event.is(event_type::kPowerRequestCompleted) && event.fields.value("action", "") != "on" &&
         !event.fields.value("answer", "").starts_with("failed")))
      proven = ended;
  }
  for (const Event& event : timeline)
    if (event.node == eviction.evicted_node && event.is(event_type::kSbdMessageEffective) &&
        event.fields.value("kills", false) && event.at >= eviction.member_since &&
        event.at <= eviction.at + kMaxSbdSenderClockDrift)
      proven = ended;
  if (proven) return "";
  return fmt::format("node{} gave away the locks of node{} {}", eviction.survivor, eviction.evicted_node,
                     ended ? "before anybody had confirmed its fence" : "while that still ran");
}

/// Returns true if the survivor that logged `recovery` shared the lockspace with the dead node before the
/// death, but never logs its removal. Nodes restored from a checkpoint are members without having logged a
/// join.
bool is_member_removal_unlogged(const std::vector<Event>& timeline, const Event& recovery,
                                const std::string& lockspace, const NodeAndTime& death) {
  bool member = true;
  for (const Event& event : timeline) {
    if (event.node != recovery.node) continue;
    if (event.is(event_source::kConsole, name_of(ReportKind::lost_lines))) return false;
    const std::optional<DlmLine> line = parse_dlm_line(event);
    if (!line || line->lockspace != lockspace) continue;
    if (line->kind == DlmLine::Kind::joining && event.at <= recovery.at) member = false;
    if (line->member != death.node) continue;
    if (line->kind == DlmLine::Kind::removed && event.at > death.at) return false;
    if (event.at <= death.at) member = line->kind == DlmLine::Kind::added;
  }
  return member;
}

/// Adds a finding for each recovery without a logged eviction. A lockspace cannot finish a recovery while a
/// dead node is a member. If the "remove member" line is missing, the dead node's locks were released at an
/// unknown time.
void find_unlogged_evictions(const std::vector<Event>& timeline, AuditResult& result) {
  for (const NodeAndTime& death : deaths_during_case(timeline))
    for (const Event& event : timeline) {
      if (event.node == death.node || event.at <= death.at + kMaxConsoleLineDelay) continue;
      const std::optional<DlmLine> line = parse_dlm_line(event);
      if (!line || line->kind != DlmLine::Kind::recovered ||
          !is_member_removal_unlogged(timeline, event, line->lockspace, death))
        continue;
      result.findings.push_back(fmt::format(
          "node{0} recovered the lockspace {1} after the death of node{2} without logging \"remove member {2}\", so the order of fence and recovery cannot be checked",
          event.node, line->lockspace, death.node));
      result.wrong_since.push_back(event.at);
      result.finding_nodes.push_back({death.node, event.node});
      break;
    }
}

}  // namespace

std::vector<Eviction> find_lockspace_evictions(const std::vector<Event>& timeline) {
  std::vector<Eviction> out;
  for (const Event& event : timeline) {
    const std::optional<DlmLine> line = parse_dlm_line(event);
    if (!line || line->kind != DlmLine::Kind::removed) continue;
    const TimePoint since = lockspace_join_time(timeline, event, *line);
    if (!left_lockspace_voluntarily(timeline, *line, since, event.at))
      out.push_back(
          {event.node, line->member, volume_of_lockspace(timeline, line->lockspace), since, event.at});
  }
  return out;
}

AuditResult audit_fence_before_lock_recovery(const std::vector<Event>& timeline) {
  AuditResult result;
  result.name = kFenceBeforeLockRecoveryAuditName;
  const std::vector<Eviction> evictions = find_lockspace_evictions(timeline);
  std::vector<NodeAndTime> evicted;
  for (const Eviction& eviction : evictions) {
    evicted.push_back({eviction.evicted_node, eviction.at});
    std::string error = eviction_order_error(timeline, eviction);
    if (error.empty()) continue;
    result.findings.push_back(std::move(error));
    result.wrong_since.push_back(eviction.at);
    result.finding_nodes.push_back({eviction.evicted_node, eviction.survivor});
  }
  find_unlogged_evictions(timeline, result);
  std::set<std::string> fences;
  for (const Event& event : timeline)
    if (event.is(event_type::kPowerRequested))
      fences.insert(fmt::format("; node{} asked to fence node{}", event.fields.value("by", 0), event.node));
  result.looked_at = fmt::format("{} evictions from lockspaces", evictions.size());
  for (const std::string& fence : fences) result.looked_at += fence;
  skip_audit_if_recovery_not_logged(result, timeline, evicted, "its removal from a lockspace");
  return result;
}

}  // namespace o2lab
