// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/silence_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "base/strings.h"
#include "judge/heartbeat_record.h"
#include "judge/timeline.h"

namespace o2lab {

namespace {

constexpr Duration kPeriod = 2s;      // O2HB_REGION_TIMEOUT_MS
constexpr Duration kFaultLead = 10s;  // a fault may stop the heartbeat only some time after it ended

std::string text_of(const Event& event, const char* key) {
  return event.fields.value(key, "");
}

/// A write to one node's slot in the heartbeat region. The writer may be any node.
struct Beat {
  TimePoint finished;
  uint64_t sequence = 0;
  uint64_t generation = 0;
  Duration dead{};  ///< the writer's dead timeout, from the field hb_dead_ms of the heartbeat block
};

struct BlockRead {
  TimePoint at;
  TimePoint finished;
};

/// Recorded reads and writes of one volume's heartbeat region.
struct RegionRecord {
  /// the writes to each heartbeat slot, in the order in which they reached the disk
  std::map<int, std::vector<Beat>> beats;
  /// the successful reads of the heartbeat region, by reading node
  std::map<int, std::vector<DiskRequest>> reads;
  HeartbeatRegion region;

  /// Returns the reads of the heartbeat block `slot` by the node `reader`, oldest first.
  std::vector<BlockRead> reads_of(int reader, int slot) const {
    std::vector<BlockRead> out;
    const uint64_t block = region.start_byte + static_cast<uint64_t>(slot) * region.block_bytes;
    if (const auto found = reads.find(reader); found != reads.end())
      for (const DiskRequest& read : found->second)
        if (read.offset <= block && block + region.block_bytes <= read.offset + read.length)
          out.push_back({read.at, *read.finished});
    return out;
  }
};

RegionRecord record_of(const DiskRecord& record, int volume, const HeartbeatRegion& region) {
  RegionRecord out;
  out.region = region;
  for (const auto& [path, requests] : record) {
    if (path.second != volume) continue;
    for (const HeartbeatWrite& write : heartbeat_writes(requests, region))
      if (write.good() && write.checksum_ok)
        out.beats[write.block.slot].push_back({*write.finished, write.block.sequence, write.block.generation,
                                               std::chrono::milliseconds(write.block.dead_ms)});
    for (const DiskRequest& request : requests)
      if (request.kind == DiskRequest::Kind::read && request.done() &&
          request.offset < region.start_byte + region.bytes() &&
          request.offset + request.length > region.start_byte)
        out.reads[path.first].push_back(request);
  }
  for (auto& [slot, beats] : out.beats)
    std::stable_sort(beats.begin(), beats.end(),
                     [](const Beat& a, const Beat& b) { return a.finished < b.finished; });
  return out;
}

struct Down {
  int observer = 0;
  int node = 0;
  std::string region;
  TimePoint at;
  Duration error{};
};

std::optional<Down> down_in(const Event& event) {
  if (!event.is(event_type::kMembershipChange) || text_of(event, "class") != "region" ||
      text_of(event, "event") != "down")
    return std::nullopt;
  return Down{event.node, std::atoi(text_of(event, "node").c_str()), text_of(event, "region"), event.at,
              Duration(event.fields.value("error_ns", int64_t{0}))};
}

/// The result of checking one event in which an observing node declared another node down.
struct DownVerdict {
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
int64_t count_reads(TimePoint beat, const std::vector<BlockRead>& reads_seen, TimePoint until) {
  int64_t count = 0;
  std::optional<TimePoint> previous;
  for (const BlockRead& block_read : reads_seen) {
    if (block_read.at < beat || block_read.finished > until) continue;
    if (previous && block_read.at - *previous < kPeriod / 2) continue;
    previous = block_read.at;
    ++count;
  }
  return count;
}

/// Returns true if the observer is leaving the region: its next heartbeat block has generation 0, or it has
/// declared itself down together with the other nodes.
bool is_leaving(const Down& down, const RegionRecord& disk, const std::vector<Down>& downs) {
  if (down.node == down.observer) return true;
  if (const auto own = disk.beats.find(down.observer); own != disk.beats.end())
    for (const Beat& beat : own->second)
      if (beat.finished >= down.at - down.error) {
        if (beat.generation == 0) return true;
        break;
      }
  return std::any_of(downs.begin(), downs.end(), [&](const Down& other) {
    return other.observer == down.observer && other.node == down.observer && other.region == down.region &&
           std::chrono::abs(other.at - down.at) < kPeriod / 2;
  });
}

DownVerdict check_down_event(const Down& down, const RegionRecord& disk, const std::vector<Down>& downs) {
  DownVerdict out;
  if (is_leaving(down, disk, downs)) return {.kind = DownVerdict::Kind::correct};
  const auto found = disk.beats.find(down.node);
  if (found == disk.beats.end()) return out;
  const TimePoint latest = down.at + down.error;
  // `last` is the observer's read of the heartbeat slot that led to the down event. The observer may not have
  // seen anything that was written to the slot after its previous read.
  BlockRead last{down.at - down.error, latest};
  TimePoint before = last.at - kPeriod;
  const std::vector<BlockRead> reads_seen = disk.reads_of(down.observer, down.node);
  for (const BlockRead& block_read : reads_seen) {
    if (block_read.finished > latest) break;
    before = std::min(last.at, block_read.at - kPeriod);
    last = block_read;
  }
  const Beat* beat = nullptr;      // last heartbeat that the read must have seen
  const Beat* previous = nullptr;  // previous block in the loop
  for (const Beat& one : found->second) {
    if (one.finished > latest) break;
    const bool changed = previous != nullptr && previous->generation != one.generation;
    if (one.finished >= before && (one.generation == 0 || changed))
      return {.kind = DownVerdict::Kind::correct};
    if (one.finished <= last.at && (previous == nullptr || previous->sequence != one.sequence)) beat = &one;
    previous = &one;
  }
  if (beat == nullptr) return out;
  if (beat->generation == 0) return {.kind = DownVerdict::Kind::correct};
  out.last = beat->finished;
  out.silent = last.at - beat->finished;
  out.min_silence = beat->dead - kPeriod - down.error - (last.finished - last.at);
  // The observer may read the slot twice more than the dead threshold: one read sees the last heartbeat, and
  // the first read coincides with the node's up event.
  Duration dead = beat->dead;
  if (const auto own = disk.beats.find(down.observer); own != disk.beats.end())
    dead = std::max(dead, own->second.back().dead);  // the observer uses its own threshold
  out.max_reads = dead / kPeriod + 2;
  out.reads_seen = count_reads(beat->finished, reads_seen, down.at - down.error);
  out.kind = out.silent < out.min_silence     ? DownVerdict::Kind::too_early
             : out.reads_seen > out.max_reads ? DownVerdict::Kind::too_late
                                              : DownVerdict::Kind::silent;
  return out;
}

/// Returns true for events that explain why a node stopped writing heartbeats, such as an injected fault or
/// the node's own death.
bool explains_silence(const Event& event) {
  return event.source == event_source::kPower || event.is(event_type::kNodeGone) ||
         event.is(event_type::kPowerOff) || event.is(event_type::kCheckpointRestored) ||
         event.is(event_type::kClockStep) || event.is(event_type::kNmi) ||
         event.is(event_type::kDomainSuspended) || event.is(event_type::kDomainIoError) ||
         event.is(event_type::kDomainWatchdog) || event.is(event_type::kDiskPathDied) ||
         event.is(event_type::kDiskReleased) || event.is(event_type::kDiskFaultOff) ||
         event.is(event_type::kNodeResumed);
}

bool is_silence_explained(const std::vector<Event>& timeline, const std::vector<Span>& spans, int node,
                          TimePoint from, TimePoint to) {
  // QEMU may exit only some time after the node's power was cut.
  constexpr Duration kStopDelay = 5s;
  for (const Span& span : spans)
    if (span.kind == Span::Kind::fault && (span.node == node || span.node == 0) &&
        !contains(span.label, "->") && span.from <= to && span.to >= from - kFaultLead)
      return true;
  return std::any_of(timeline.begin(), timeline.end(), [&](const Event& event) {
    return (event.node == node || event.is(event_type::kCheckpointRestored)) &&
           event.at >= from - kFaultLead && event.at <= to + kStopDelay && explains_silence(event);
  });
}

bool has_clock_fault(const std::vector<Event>& timeline, int node) {
  return std::any_of(timeline.begin(), timeline.end(), [&](const Event& event) {
    return event.node == node && event.source == event_source::kFault && event.kind.starts_with("clock_");
  });
}

/// Maps the name of each heartbeat region to its volume number, using the o2hb_beat trace events.
std::map<std::string, int> volumes_of(const std::vector<Event>& timeline) {
  std::map<std::string, int> out;
  for (const Event& event : timeline)
    if (const auto volume = volume_of_beat(event)) out[text_of(event, "region")] = *volume;
  return out;
}

}  // namespace

AuditResult audit_silence(const std::vector<Event>& timeline, const DiskRecord& record,
                          const std::map<int, HeartbeatRegion>& regions) {
  AuditResult result;
  result.name = kDownWasSilent;
  std::vector<Down> downs;
  size_t not_judged = 0;
  for (const Event& event : timeline)
    if (const auto down = down_in(event)) {
      if (event.fields.contains("error_ns"))
        downs.push_back(*down);
      else
        ++not_judged;
    }
  std::map<int, RegionRecord> disks;
  for (const auto& [volume, region] : regions) disks[volume] = record_of(record, volume, region);
  const std::map<std::string, int> volumes = volumes_of(timeline);
  const std::vector<Span> spans =
      timeline.empty() ? std::vector<Span>() : spans_of(timeline, timeline.front().at, timeline.back().at);
  size_t judged = 0;
  for (const Down& down : downs) {
    const auto volume = volumes.find(down.region);
    std::optional<DownVerdict> best;
    for (const auto& [number, disk] : disks) {
      if (volume != volumes.end() && volume->second != number) continue;
      const DownVerdict one = check_down_event(down, disk, downs);
      if (one.kind != DownVerdict::Kind::unknown && (!best || one.kind < best->kind)) best = one;
    }
    if (!best || has_clock_fault(timeline, down.observer)) {
      ++not_judged;
      continue;
    }
    ++judged;
    const std::string last = fmt::format("its last heartbeat had reached the disk {:.3f} s before",
                                         to_seconds(down.at - best->last));
    const std::string when = fmt::format("{:.3f} s into the case", to_seconds(down.at - timeline.front().at));
    if (best->kind == DownVerdict::Kind::too_early) {
      result.wrong_since.push_back(down.at);
      result.findings.push_back(fmt::format(
          "node{} declared node{} down in region {} at {}, too early: {}, and {:.3f} s are allowed",
          down.observer, down.node, down.region, when, last, to_seconds(best->min_silence)));
    } else if (best->kind == DownVerdict::Kind::too_late) {
      result.wrong_since.push_back(down.at);
      result.findings.push_back(fmt::format(
          "node{} declared node{} down in region {} at {}, too late: {}, and since then it had read the block {} times, where {} are enough",
          down.observer, down.node, down.region, when, last, best->reads_seen, best->max_reads));
    } else if (best->kind == DownVerdict::Kind::silent &&
               !is_silence_explained(timeline, spans, down.node, best->last, down.at)) {
      result.wrong_since.push_back(best->last);
      result.findings.push_back(fmt::format(
          "node{} wrote no heartbeat for {:.3f} s although no fault was in force, until node{} declared it down in region {} at {}",
          down.node, to_seconds(best->silent), down.observer, down.region, when));
    }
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
