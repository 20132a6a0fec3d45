// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/silence_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <set>

#include "base/text/strings.h"
#include "judge/events/timeline.h"
#include "judge/fencing/late_fence.h"
#include "judge/fencing/unjudged_deaths.h"
#include "judge/heartbeat_record.h"
#include "storage/volume_devices.h"

namespace o2lab {

namespace {

constexpr Duration kO2hbHeartbeatPeriod = 2s;  // O2HB_REGION_TIMEOUT_MS
constexpr Duration kMaxFaultEffectDelay =
    10s;  // a fault may stop the heartbeat only some time after it ended

std::string string_field_of_event(const Event& event, const char* key) {
  return event.fields.value(key, "");
}

/// A write to one node's slot in the heartbeat region. The writer may be any node.
struct HeartbeatSlotWrite {
  TimePoint finished;
  uint64_t sequence = 0;
  uint64_t generation = 0;
  Duration dead{};  ///< the writer's dead timeout, from the field hb_dead_ms of the heartbeat block
};

struct HeartbeatSlotRead {
  TimePoint at;
  TimePoint finished;
};

/// Recorded reads and writes of one volume's heartbeat region.
struct HeartbeatRegionIo {
  /// the writes to the heartbeat slot of each node, in the order in which they reached the disk
  std::map<int, std::vector<HeartbeatSlotWrite>> beats;
  /// the successful reads of the heartbeat region, by reading node
  std::map<int, std::vector<DiskRequest>> reads;
  HeartbeatRegion region;

  /// Returns the reads of the heartbeat block of `node` by the node `reader`, oldest first.
  std::vector<HeartbeatSlotRead> reads_of(int reader, int node) const {
    std::vector<HeartbeatSlotRead> out;
    const uint64_t block =
        region.start_byte + static_cast<uint64_t>(region.numbers.number_of(node)) * region.block_bytes;
    if (const auto found = reads.find(reader); found != reads.end())
      for (const DiskRequest& read : found->second)
        if (read.offset <= block && block + region.block_bytes <= read.offset + read.length)
          out.push_back({read.at, *read.finished});
    return out;
  }
};

HeartbeatRegionIo collect_heartbeat_region_io(const DiskRecord& record, int volume,
                                              const HeartbeatRegion& region) {
  HeartbeatRegionIo out;
  out.region = region;
  for (const auto& [path, requests] : record) {
    if (path.second != volume) continue;
    for (const HeartbeatWrite& write : heartbeat_writes(requests, region))
      if (write.good() && write.checksum_ok)
        out.beats[region.numbers.node_of(write.block.slot)].push_back(
            {*write.finished, write.block.sequence, write.block.generation,
             std::chrono::milliseconds(write.block.dead_ms)});
    for (const DiskRequest& request : requests)
      if (request.kind == DiskRequest::Kind::read && request.done() &&
          request.offset < region.start_byte + region.bytes() &&
          request.offset + request.length > region.start_byte)
        out.reads[path.first].push_back(request);
  }
  for (auto& [slot, beats] : out.beats)
    std::stable_sort(
        beats.begin(), beats.end(),
        [](const HeartbeatSlotWrite& a, const HeartbeatSlotWrite& b) { return a.finished < b.finished; });
  return out;
}

struct NodeDownEvent {
  int observer = 0;
  int node = 0;
  std::string region;
  TimePoint at;
  Duration error{};
};

std::optional<NodeDownEvent> parse_region_down_event(const Event& event) {
  if (!event.is(event_type::kMembershipChange) || string_field_of_event(event, "class") != "region" ||
      string_field_of_event(event, "event") != "down")
    return std::nullopt;
  return NodeDownEvent{event.node, std::atoi(string_field_of_event(event, "node").c_str()),
                       string_field_of_event(event, "region"), event.at, timestamp_uncertainty_of(event)};
}

/// The result of checking one event in which an observing node declared another node down.
struct DownEventCheckResult {
  enum class Kind { correct, silent, too_late, too_early, unknown };
  Kind kind = Kind::unknown;
  TimePoint last{};  ///< time of the last heartbeat of the node that was declared down
  Duration silent{};
  Duration min_silence{};
  int64_t reads_seen = 0;  ///< how often the observer read that node's slot after its last heartbeat
  int64_t max_reads = 0;
};

/// Counts the reads of a heartbeat slot that started after the heartbeat at time `beat` and ended by `until`.
/// Reads that are less than half a heartbeat period apart count as one.
int64_t count_slot_reads_since_heartbeat(TimePoint beat, const std::vector<HeartbeatSlotRead>& reads_seen,
                                         TimePoint until) {
  int64_t count = 0;
  std::optional<TimePoint> previous;
  for (const HeartbeatSlotRead& block_read : reads_seen) {
    if (block_read.at < beat || block_read.finished > until) continue;
    if (previous && block_read.at - *previous < kO2hbHeartbeatPeriod / 2) continue;
    previous = block_read.at;
    ++count;
  }
  return count;
}

/// Returns true if the observer is leaving the region: its next heartbeat block has generation 0, or it has
/// declared itself down together with the other nodes.
bool is_observer_leaving_region(const NodeDownEvent& down, const HeartbeatRegionIo& disk,
                                const std::vector<NodeDownEvent>& downs) {
  if (down.node == down.observer) return true;
  if (const auto own = disk.beats.find(down.observer); own != disk.beats.end())
    for (const HeartbeatSlotWrite& beat : own->second)
      if (beat.finished >= down.at - down.error) {
        if (beat.generation == 0) return true;
        break;
      }
  return std::any_of(downs.begin(), downs.end(), [&](const NodeDownEvent& other) {
    return other.observer == down.observer && other.node == down.observer && other.region == down.region &&
           std::chrono::abs(other.at - down.at) < kO2hbHeartbeatPeriod / 2;
  });
}

DownEventCheckResult check_down_event(const NodeDownEvent& down, const HeartbeatRegionIo& disk,
                                      const std::vector<NodeDownEvent>& downs) {
  DownEventCheckResult out;
  if (is_observer_leaving_region(down, disk, downs)) return {.kind = DownEventCheckResult::Kind::correct};
  const auto found = disk.beats.find(down.node);
  if (found == disk.beats.end()) return out;
  const TimePoint latest = down.at + down.error;
  // `last` is the observer's read of the heartbeat slot that led to the down event. The observer may not have
  // seen anything that was written to the slot after its previous read.
  HeartbeatSlotRead last{down.at - down.error, latest};
  TimePoint before = last.at - kO2hbHeartbeatPeriod;
  const std::vector<HeartbeatSlotRead> reads_seen = disk.reads_of(down.observer, down.node);
  for (const HeartbeatSlotRead& block_read : reads_seen) {
    if (block_read.finished > latest) break;
    before = std::min(last.at, block_read.at - kO2hbHeartbeatPeriod);
    last = block_read;
  }
  const HeartbeatSlotWrite* beat = nullptr;      // last heartbeat that the read must have seen
  const HeartbeatSlotWrite* previous = nullptr;  // previous block in the loop
  for (const HeartbeatSlotWrite& one : found->second) {
    if (one.finished > latest) break;
    const bool changed = previous != nullptr && previous->generation != one.generation;
    if (one.finished >= before && (one.generation == 0 || changed))
      return {.kind = DownEventCheckResult::Kind::correct};
    if (one.finished <= last.at && (previous == nullptr || previous->sequence != one.sequence)) beat = &one;
    previous = &one;
  }
  if (beat == nullptr) return out;
  if (beat->generation == 0) return {.kind = DownEventCheckResult::Kind::correct};
  out.last = beat->finished;
  out.silent = last.at - beat->finished;
  out.min_silence = beat->dead - kO2hbHeartbeatPeriod - down.error - (last.finished - last.at);
  // The observer may read the slot twice more than the dead threshold: one read sees the last heartbeat, and
  // the first read coincides with the node's up event.
  Duration dead = beat->dead;
  if (const auto own = disk.beats.find(down.observer); own != disk.beats.end())
    dead = std::max(dead, own->second.back().dead);  // the observer uses its own threshold
  out.max_reads = dead / kO2hbHeartbeatPeriod + 2;
  out.reads_seen = count_slot_reads_since_heartbeat(beat->finished, reads_seen, down.at - down.error);
  out.kind = out.silent < out.min_silence     ? DownEventCheckResult::Kind::too_early
             : out.reads_seen > out.max_reads ? DownEventCheckResult::Kind::too_late
                                              : DownEventCheckResult::Kind::silent;
  return out;
}

/// Returns true for events that explain why a node stopped writing heartbeats, such as an injected fault or
/// the node's own death.
bool explains_missing_heartbeats(const Event& event) {
  return event.source == event_source::kPower || event.is(event_type::kNodeGone) ||
         event.is(event_type::kPowerOff) || event.is(event_type::kCheckpointRestored) ||
         event.is(event_type::kClockStep) || event.is(event_type::kNmi) ||
         event.is(event_type::kDomainSuspended) || event.is(event_type::kDomainIoError) ||
         event.is(event_type::kDomainWatchdog) || event.is(event_type::kDiskPathDied) ||
         event.is(event_type::kDiskReleased) || event.is(event_type::kDiskFaultOff) ||
         event.is(event_type::kNodeResumed);
}

bool are_missing_heartbeats_explained(const std::vector<Event>& timeline, const std::vector<Span>& spans,
                                      int node, TimePoint from, TimePoint to) {
  // QEMU may exit only some time after the node's power was cut.
  constexpr Duration kStopDelay = 5s;
  for (const Span& span : spans)
    if (span.kind == Span::Kind::fault && (span.node == node || span.node == 0) &&
        !contains(span.label, "->") && span.from <= to && span.to >= from - kMaxFaultEffectDelay)
      return true;
  return std::any_of(timeline.begin(), timeline.end(), [&](const Event& event) {
    return (event.node == node || event.is(event_type::kCheckpointRestored)) &&
           event.at >= from - kMaxFaultEffectDelay && event.at <= to + kStopDelay &&
           explains_missing_heartbeats(event);
  });
}

/// Returns true if the disk dropped the heartbeat writes of `node` at the time `at`. The disk log has them as
/// successful.
bool were_heartbeats_dropped(const std::vector<Event>& timeline, int node, int volume, TimePoint at) {
  std::set<int> rules;
  for (const Event& event : timeline) {
    if (event.node != node || event.at > at) continue;
    if (event.is(event_type::kDiskFaultOff))
      rules.erase(event.fields.value("number", 0));
    else if (event.is(event_type::kDiskFaultOn) && string_field_of_event(event, "fault") == "drop" &&
             string_field_of_event(event, "disk") == fmt::format("shared{}", volume) &&
             !event.fields.value("outside", false))
      rules.insert(event.fields.value("number", 0));
  }
  return !rules.empty();
}

bool has_clock_fault(const std::vector<Event>& timeline, int node) {
  return std::any_of(timeline.begin(), timeline.end(), [&](const Event& event) {
    return event.node == node && event.source == event_source::kFault && event.kind.starts_with("clock_");
  });
}

/// Maps the name of each heartbeat region to its volume number, using the o2hb_beat trace events.
std::map<std::string, int> map_region_names_to_volumes(const std::vector<Event>& timeline) {
  const VolumeDevices devices(timeline);
  std::map<std::string, int> out;
  for (const Event& event : timeline)
    if (const auto volume = devices.volume_of_heartbeat(event))
      out[string_field_of_event(event, "region")] = *volume;
  return out;
}

}  // namespace

AuditResult audit_down_nodes_stopped_heartbeating(const std::vector<Event>& timeline,
                                                  const DiskRecord& record,
                                                  const std::map<int, HeartbeatRegion>& regions) {
  AuditResult result;
  result.name = kDownNodeStoppedHeartbeatAuditName;
  std::vector<NodeDownEvent> downs;
  size_t not_judged = 0;
  for (const Event& event : timeline)
    if (const auto down = parse_region_down_event(event)) {
      if (event.fields.contains("error_ns"))
        downs.push_back(*down);
      else
        ++not_judged;
    }
  std::map<int, HeartbeatRegionIo> disks;
  for (const auto& [volume, region] : regions)
    disks[volume] = collect_heartbeat_region_io(record, volume, region);
  const std::map<std::string, int> volumes = map_region_names_to_volumes(timeline);
  const std::vector<Span> spans = timeline.empty()
                                      ? std::vector<Span>()
                                      : build_time_spans(timeline, timeline.front().at, timeline.back().at);
  size_t judged = 0;
  for (const NodeDownEvent& down : downs) {
    // The model has judged this event. Unlike the disk log, it knows which requests a fault has altered.
    if (is_within_fault_sequence(timeline, down.at)) continue;
    const auto volume = volumes.find(down.region);
    std::optional<DownEventCheckResult> best;
    for (const auto& [number, disk] : disks) {
      if (volume != volumes.end() && volume->second != number) continue;
      const DownEventCheckResult one = check_down_event(down, disk, downs);
      if (one.kind == DownEventCheckResult::Kind::too_early &&
          were_heartbeats_dropped(timeline, down.node, number, one.last))
        continue;
      if (one.kind != DownEventCheckResult::Kind::unknown && (!best || one.kind < best->kind)) best = one;
    }
    if (!best || has_clock_fault(timeline, down.observer)) {
      ++not_judged;
      continue;
    }
    ++judged;
    const std::string last = fmt::format("its last heartbeat had reached the disk {:.3f} s before",
                                         to_seconds(down.at - best->last));
    const std::string when = fmt::format("{:.3f} s into the case", to_seconds(down.at - timeline.front().at));
    if (best->kind == DownEventCheckResult::Kind::too_early) {
      result.wrong_since.push_back(down.at);
      result.findings.push_back(fmt::format(
          "node{} declared node{} down in region {} at {}, too early: {}, and {:.3f} s are allowed",
          down.observer, down.node, down.region, when, last, to_seconds(best->min_silence)));
    } else if (best->kind == DownEventCheckResult::Kind::too_late) {
      result.wrong_since.push_back(down.at);
      result.findings.push_back(fmt::format(
          "node{} declared node{} down in region {} at {}, too late: {}, and since then it had read the block {} times, where {} are enough",
          down.observer, down.node, down.region, when, last, best->reads_seen, best->max_reads));
    } else if (best->kind == DownEventCheckResult::Kind::silent &&
               !are_missing_heartbeats_explained(timeline, spans, down.node, best->last, down.at)) {
      result.wrong_since.push_back(best->last);
      result.findings.push_back(fmt::format(
          "node{} {} for {:.3f} s although no fault was in force, until node{} declared it down in region {} at {}",
          down.node, kWroteNoHeartbeat, to_seconds(best->silent), down.observer, down.region, when));
    }
  }
  for (const LateFence& late : find_late_fences(timeline, record, regions)) {
    result.wrong_since.push_back(late.evicted_at);
    result.findings.push_back(fmt::format(
        "node{} fenced itself {:.3f} s after node{} had evicted it: its write timeout of {:.0f} s fired after {:.3f} s",
        late.node, to_seconds(late.fenced_at - late.evicted_at), late.evicted_by, to_seconds(late.timeout),
        to_seconds(late.elapsed)));
  }
  result.looked_at = fmt::format("{} down events in {} regions", judged, disks.size());
  if (not_judged > 0) result.looked_at += fmt::format("; {} could not be judged", not_judged);
  if (!result.findings.empty())
    result.outcome = AuditResult::Outcome::fail;
  else if (judged == 0)
    result.outcome = AuditResult::Outcome::skip;
  return result;
}

}  // namespace o2lab
