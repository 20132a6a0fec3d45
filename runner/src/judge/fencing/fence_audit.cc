// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/fence_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>
#include <tuple>

#include "base/text/strings.h"
#include "judge/audits/node_event_audit.h"
#include "judge/dlm/dlm_audit.h"
#include "judge/fencing/disk_record.h"
#include "judge/fencing/membership_declarations.h"
#include "judge/fencing/unjudged_deaths.h"
#include "storage/volume_devices.h"

namespace o2lab {

namespace {

/// DLM_EVICT_GRACE_MS of the membership series: how long a node waits after it has sent an eviction message,
/// before it releases any lock of the evicted node.
constexpr Duration kEvictionGracePeriod = std::chrono::milliseconds(500);

/// The times at which a node was powered on and at which it stopped, as seen by the host.
struct PowerHistory {
  std::vector<TimePoint> on;
  std::vector<TimePoint> gone;
  int incarnation_at(TimePoint t) const {
    return static_cast<int>(std::count_if(on.begin(), on.end(), [&](TimePoint begun) { return begun <= t; }));
  }
  int ended_by(TimePoint t) const {
    return static_cast<int>(std::count_if(gone.begin(), gone.end(), [&](TimePoint end) { return end <= t; }));
  }
};

std::map<int, PowerHistory> power_histories(const std::vector<Event>& timeline) {
  std::map<int, PowerHistory> histories;
  for (const Event& event : timeline) {
    if (event.is(event_type::kPowerOn)) histories[event.node].on.push_back(event.at);
    if (!event.is(event_type::kNodeGone)) continue;
    PowerHistory& history = histories[event.node];
    // When the parts of a patch series are tested one after the other, a node may still be running from the
    // previous part. Its power-on then precedes all events.
    if (history.on.empty()) history.on.push_back(TimePoint::min());
    history.gone.push_back(event.at);
  }
  return histories;
}

int volume_of_device(const VolumeDevices& devices, const Event& event, int major, int minor) {
  return devices.volume_of(event, fmt::format("{}:{}", major, minor)).value_or(kUnknownVolume);
}

struct JournalReplayStart {
  bool begins = false;
  int dead = 0;
  int volume = 0;
};

std::optional<JournalReplayStart> parse_journal_replay_start(const Event& event,
                                                             const VolumeDevices& devices) {
  if (!event.is(event_type::kConsoleLine)) return std::nullopt;
  const std::string text = event.fields.value("text", "");
  const size_t at = text.find(" replay journal (node ");
  if (at == std::string::npos) return std::nullopt;
  JournalReplayStart replay;
  replay.begins = contains(text, "Begin replay journal");
  int major = 0;
  int minor = 0;
  if (std::sscanf(text.c_str() + at, " replay journal (node %d, slot %*d) on device (%d,%d)", &replay.dead,
                  &major, &minor) != 3)
    return std::nullopt;
  replay.volume = volume_of_device(devices, event, major, minor);
  return replay;
}

/// Parses a console line about a mount or unmount. Returns the volume, and true for a mount.
std::optional<std::pair<int, bool>> parse_mount_or_unmount_event(const Event& event,
                                                                 const VolumeDevices& devices) {
  if (!event.is(event_type::kConsoleLine)) return std::nullopt;
  const std::string text = event.fields.value("text", "");
  for (const bool mounts : {true, false}) {
    const std::string_view what = mounts ? "ocfs2: Mounting device (" : "ocfs2: Unmounting device (";
    int major = 0;
    int minor = 0;
    if (const size_t at = text.find(what);
        at != std::string::npos &&
        std::sscanf(text.c_str() + at + what.size(), "%d,%d)", &major, &minor) == 2)
      return std::pair(volume_of_device(devices, event, major, minor), mounts);
  }
  return std::nullopt;
}

/// If `event` is the console line of a node that has received an eviction message from `sender`, returns the
/// heartbeat region that the line names.
std::optional<std::string> parse_eviction_message(const Event& event, int sender) {
  if (!event.is(event_type::kConsoleLine)) return std::nullopt;
  constexpr std::string_view kPrefix = "o2hb: Own node's link removed from region ";
  const std::string suffix = fmt::format(", which is in use, on node {}", sender);
  const std::string text = trimmed(event.fields.value("text", ""));
  const size_t at = text.find(kPrefix);
  if (at == std::string::npos || !text.ends_with(suffix)) return std::nullopt;
  return text.substr(0, text.size() - suffix.size()).substr(at + kPrefix.size());
}

/// Returns the end of the grace period, if the dead node has logged an eviction message of the recovering
/// node for the recovered volume. The period ends early at the replay, and when another survivor removes its
/// link to the node: that survivor may have no connection to the node, in which case it starts the lock
/// recovery on all nodes at once.
std::optional<TimePoint> end_of_grace_period(const std::vector<Event>& timeline,
                                             const std::vector<Event>& declarations,
                                             const Recovery& recovery) {
  const std::map<std::string, int> volumes = volume_by_heartbeat_region_name(timeline);
  for (const Event& event : timeline) {
    if (event.node != recovery.dead_node || event.at > recovery.replay_started_at) continue;
    const std::optional<std::string> region = parse_eviction_message(event, recovery.recovering_node);
    if (!region || !volumes.contains(*region) || volumes.at(*region) != recovery.volume) continue;
    const auto unlinked_at = [&](int survivor, TimePoint by) {
      return declared_down_at(declarations, survivor, recovery.dead_node, by, *region);
    };
    const std::optional<TimePoint> sent_at =
        unlinked_at(recovery.recovering_node, recovery.replay_started_at);
    if (!sent_at || event.at < *sent_at) continue;
    TimePoint end = std::min(*sent_at + kEvictionGracePeriod, recovery.replay_started_at);
    // Each event is checked, because the other survivor may link the node again before the replay.
    for (const Event& other : declarations)
      if (other.node != recovery.recovering_node && other.node != recovery.dead_node)
        end = std::min(end, unlinked_at(other.node, std::max(other.at, *sent_at)).value_or(end));
    return end;
  }
  return std::nullopt;
}

/// Returns the recoveries of fs/dlm. They begin when the locks of a node are released, before any journal
/// replay.
std::vector<Recovery> find_fs_dlm_recoveries(const std::vector<Event>& timeline,
                                             std::map<int, PowerHistory>& histories) {
  std::vector<Recovery> out;
  for (const Eviction& eviction : find_lockspace_evictions(timeline))
    if (eviction.volume >= 0)
      out.push_back({eviction.evicted_node,
                     std::max(1, histories[eviction.evicted_node].incarnation_at(eviction.member_since)),
                     eviction.volume, eviction.survivor, eviction.at, eviction.at});
  return out;
}

const DiskRequest& earliest_completed_request(const std::vector<const DiskRequest*>& late) {
  return **std::min_element(late.begin(), late.end(),
                            [](const auto* a, const auto* b) { return a->finished < b->finished; });
}

std::string describe_writes_after_recovery_start(const Recovery& recovery,
                                                 const std::vector<const DiskRequest*>& late,
                                                 const std::map<int, HeartbeatRegion>& regions) {
  const auto region = regions.find(recovery.volume);
  const auto heartbeats =
      region == regions.end() ? 0 : std::count_if(late.begin(), late.end(), [&](const DiskRequest* request) {
        return region->second.slot_of(request->offset).has_value();
      });
  const DiskRequest& first = earliest_completed_request(late);
  return fmt::format(
      "node{} wrote to shared{} after node{} had begun to recover it: {} writes, {} of them heartbeat blocks; the first reached the disk {} later, {} bytes at byte {}, requested {} {} that",
      recovery.dead_node, recovery.volume, recovery.recovering_node, late.size(), heartbeats,
      human(*first.finished - recovery.started_at), first.length, first.offset,
      human(first.at < recovery.started_at ? recovery.started_at - first.at : first.at - recovery.started_at),
      first.at < recovery.started_at ? "before" : "after");
}

/// Returns the first time at which another node declared the dead node down, within the boot that has died.
std::optional<TimePoint> first_declaration_of(const NodeAndTime& death, const PowerHistory& history,
                                              const std::vector<Event>& declarations) {
  std::optional<TimePoint> first;
  for (const Event& event : declarations) {
    if (event.node == death.node || event.fields.value("event", "") != "down" ||
        event.fields.value("node", "") != std::to_string(death.node) ||
        history.incarnation_at(event.at) != history.incarnation_at(death.at))
      continue;
    const TimePoint at = declared_down_at(declarations, event.node, death.node, event.at).value_or(event.at);
    first = std::min(first.value_or(at), at);
  }
  return first;
}

/// True if the disk log shows that no write of a dead node can have followed a recovery that this death
/// caused: the node wrote nothing, or nothing after it was first declared down, or every other node died with
/// it or first used the disk afterwards.
bool has_no_late_write(const NodeAndTime& death, const std::vector<NodeAndTime>& deaths,
                       const std::map<int, PowerHistory>& histories, const std::vector<Event>& declarations,
                       const DiskRecord& record) {
  constexpr Duration kSimultaneous = std::chrono::seconds(1);
  if (!histories.contains(death.node) || !record.contains({death.node, 0})) return false;
  const PowerHistory& history = histories.at(death.node);
  std::optional<TimePoint> last_write;
  for (const auto& [path, requests] : record)
    for (const DiskRequest& request : requests)
      if (path.first == death.node && request.changes_data() && request.done() &&
          std::max(1, history.incarnation_at(request.at)) == std::max(1, history.incarnation_at(death.at)))
        last_write = std::max(last_write.value_or(*request.finished), *request.finished);
  if (!last_write) return true;
  if (const std::optional<TimePoint> declared = first_declaration_of(death, history, declarations))
    return *last_write <= *declared;
  std::set<int> died_together;
  for (const NodeAndTime& other : deaths)
    if (std::chrono::abs(other.at - death.at) <= kSimultaneous) died_together.insert(other.node);
  // A node that mounts later writes its heartbeat block before it reads a journal.
  const auto first_writes_later = [&](const auto& requests) {
    const auto first = std::ranges::find_if(requests, &DiskRequest::changes_data);
    return first != requests.end() && first->at > std::max(*last_write, death.at);
  };
  return *last_write <= death.at + kSimultaneous && std::ranges::all_of(record, [&](const auto& path) {
    return died_together.contains(path.first.first) || first_writes_later(path.second);
  });
}

}  // namespace

std::vector<Recovery> find_node_recoveries(const std::vector<Event>& timeline) {
  const std::vector<Event> declarations = membership_declarations(timeline);
  const VolumeDevices devices(timeline);
  std::map<int, PowerHistory> histories = power_histories(timeline);
  std::vector<Recovery> out;
  std::map<std::pair<int, int>, int>
      ended_replays;  // by (node, volume): last incarnation whose replay has ended
  std::map<std::pair<int, int>, int> begun_replays;  // likewise, for replays that have begun
  std::map<std::pair<int, int>, int> mounted;        // incarnation that has the volume mounted
  std::set<std::pair<int, int>> ever_mounted;
  const bool has_image = std::ranges::any_of(timeline, [](const Event& event) {
    return event.is(event_type::kVolumeUuid) && event.fields.value("from_image", false);
  });
  for (const Event& event : timeline) {
    if (const auto change = parse_mount_or_unmount_event(event, devices)) {
      const std::pair<int, int> key(event.node, change->first);
      ever_mounted.insert(key);
      if (change->second)
        mounted[key] = std::max(1, histories[event.node].incarnation_at(event.at));
      else
        mounted.erase(key);
    }
    const std::optional<JournalReplayStart> replay = parse_journal_replay_start(event, devices);
    // A node that mounts replays its own old journal, which is not the recovery of another node.
    if (!replay || replay->dead == event.node) continue;
    const std::pair<int, int> key(replay->dead, replay->volume);
    // A user's image may have the dirty journal of a node with the same number in the original cluster.
    if (has_image && replay->volume == 0 && !ever_mounted.contains(key)) continue;
    if (!replay->begins) {
      ended_replays[key] = std::max(ended_replays[key], begun_replays[key]);
      continue;
    }
    const TimePoint at =
        declared_down_at(declarations, event.node, replay->dead, event.at).value_or(event.at);
    Recovery recovery{replay->dead, 0, replay->volume, event.node, at, event.at};
    const PowerHistory& history = histories[replay->dead];
    const int ended = history.ended_by(event.at);
    const int running = std::max(1, history.incarnation_at(recovery.started_at));
    const auto holder = mounted.find(key);
    // An earlier boot of the node needs no recovery if it unmounted cleanly, or if the node has replayed its
    // own journal after rebooting.
    const bool alive = holder != mounted.end() && holder->second == running && running > ended;
    recovery.dead_node_boot_number = ended > ended_replays[key] && !alive ? ended : running;
    begun_replays[key] = recovery.dead_node_boot_number;
    // The down event precedes the eviction message, so the node may still write while the message is under
    // way.
    if (const std::optional<TimePoint> end = end_of_grace_period(timeline, declarations, recovery))
      recovery.started_at = std::max(recovery.started_at, *end);
    out.push_back(recovery);
  }
  return out;
}

AuditResult audit_writes_after_fence(const std::vector<Event>& timeline, const DiskRecord& record,
                                     const std::map<int, HeartbeatRegion>& regions) {
  AuditResult result;
  result.name = kNoWriteAfterFenceAuditName;
  std::map<int, PowerHistory> histories = power_histories(timeline);
  // Only the first recovery of each boot of a node is checked. A write that follows a later recovery also
  // follows the first one.
  std::map<std::tuple<int, int, int>, Recovery> first;
  std::vector<Recovery> recoveries = find_fs_dlm_recoveries(timeline, histories);
  for (const Recovery& one : find_node_recoveries(timeline)) recoveries.push_back(one);
  std::ranges::stable_sort(recoveries, {}, &Recovery::started_at);
  for (const Recovery& recovery : recoveries)
    first.try_emplace({recovery.dead_node, recovery.volume, recovery.dead_node_boot_number}, recovery);
  for (const auto& [key, recovery] : first) {
    std::vector<const DiskRequest*> late;
    const auto requests = record.find({recovery.dead_node, recovery.volume});
    if (requests == record.end()) continue;
    for (const DiskRequest& request : requests->second)
      if (request.changes_data() && request.done() && *request.finished > recovery.started_at &&
          std::max(1, histories[recovery.dead_node].incarnation_at(request.at)) <=
              recovery.dead_node_boot_number)
        late.push_back(&request);
    if (late.empty()) continue;
    result.findings.push_back(describe_writes_after_recovery_start(recovery, late, regions));
    result.wrong_since.push_back(*earliest_completed_request(late).finished);
    result.finding_nodes.push_back({recovery.dead_node, recovery.recovering_node});
  }
  size_t writes = 0;
  for (const auto& [path, requests] : record)
    writes += static_cast<size_t>(std::count_if(requests.begin(), requests.end(),
                                                [](const DiskRequest& r) { return r.changes_data(); }));
  result.looked_at =
      fmt::format("{} writes of {} disk paths, {} recoveries", writes, record.size(), recoveries.size());
  if (!result.findings.empty()) result.outcome = AuditResult::Outcome::fail;
  std::vector<NodeAndTime> recovered;
  recovered.reserve(recoveries.size());
  for (const Recovery& recovery : recoveries)
    recovered.push_back({recovery.dead_node, recovery.replay_started_at});
  // An incomplete trace may lack the first declaration.
  const std::vector<Event> declarations = node_events_incomplete_reason(timeline).empty()
                                              ? membership_declarations(timeline)
                                              : std::vector<Event>();
  const std::vector<NodeAndTime> deaths = deaths_during_case(timeline);
  for (const NodeAndTime& death : deaths)
    if (has_no_late_write(death, deaths, histories, declarations, record)) recovered.push_back(death);
  skip_audit_if_recovery_not_logged(result, timeline, recovered, "its recovery");
  // An image that a case mounts from a loop device may have the journal of a node that the lab does not have.
  const auto is_unjudged = [&](const Recovery& recovery) {
    return recovery.volume == kUnknownVolume && record.contains({recovery.dead_node, 0});
  };
  if (const auto unknown = std::ranges::find_if(recoveries, is_unjudged); unknown != recoveries.end()) {
    result.missing_evidence = fmt::format(
        "the writes of node{} are not judged: node{} replayed its journal on a device that is not a volume of the lab",
        unknown->dead_node, unknown->recovering_node);
    result.looked_at += "; " + result.missing_evidence;
    if (result.findings.empty()) result.outcome = AuditResult::Outcome::skip;
  }
  return result;
}

}  // namespace o2lab
