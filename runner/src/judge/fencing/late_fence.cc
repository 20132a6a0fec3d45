// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/late_fence.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "cluster/topology.h"
#include "judge/events/timeline.h"
#include "judge/fence_oracle.h"
#include "judge/heartbeat_record.h"
#include "storage/volume_devices.h"

namespace o2lab {

namespace {

/// The kernel counts the elapsed time in ticks, and its clock may deviate from that of the lab.
constexpr Duration kElapsedTimeError = 100ms;

bool is_console_line_with(const Event& event, const std::string& text) {
  return event.is(event_type::kConsoleLine) && contains(event.fields.value("text", ""), text);
}

/// The message of o2hb_write_timeout() in fs/ocfs2/cluster/heartbeat.c.
struct WriteTimeoutMessage {
  int node = 0;
  TimePoint at;
  Duration elapsed{};  ///< since the node's last successful heartbeat
  std::optional<int> volume;
};

/// Returns the volume on the device that the message names. Only a SCSI disk's name gives its device number.
std::optional<int> volume_of_message(const Event& event, const VolumeDevices& devices) {
  static const Pattern scsi_disk(" to device sd([a-p]) ");
  constexpr int kMinorsPerDisk = 16;
  const auto match = scsi_disk.find_first(event.fields.value("text", ""));
  if (!match) return std::nullopt;
  return devices.volume_of(event, fmt::format("8:{}", (match->groups.at(1).front() - 'a') * kMinorsPerDisk));
}

std::optional<WriteTimeoutMessage> parse_write_timeout_message(const Event& event,
                                                               const VolumeDevices& devices) {
  if (!is_console_line_with(event, "Heartbeat write timeout to device")) return std::nullopt;
  static const Pattern elapsed(" after ([0-9]{1,10}) milliseconds");
  const auto match = elapsed.find_first(event.fields.value("text", ""));
  if (!match) return std::nullopt;
  return WriteTimeoutMessage{event.node, event.at, std::chrono::milliseconds(std::stoll(match->groups.at(1))),
                             volume_of_message(event, devices)};
}

/// Returns the last message before each death by disk timeout. With global heartbeat, a node survives the
/// timeouts of a minority of its regions.
std::vector<WriteTimeoutMessage> fatal_write_timeouts(const std::vector<Event>& timeline) {
  std::vector<WriteTimeoutMessage> out;
  std::map<int, WriteTimeoutMessage> last;
  const VolumeDevices devices(timeline);
  for (const Event& event : timeline) {
    if (const auto message = parse_write_timeout_message(event, devices)) last[event.node] = *message;
    if (!event.is(event_type::kNodeDied)) continue;
    const auto entry = last.extract(event.node);
    if (entry && event.fields.value("cause", "") == name_of(Cause::disk_timeout))
      out.push_back(entry.mapped());
  }
  return out;
}

struct ArmingHeartbeat {
  TimePoint at;
  Duration dead_time{};
};

/// Returns the heartbeat that armed the timeout, if its region is known and has been silent for the elapsed
/// time. The message cannot date the timeout, because a console line may reach the host late.
std::optional<ArmingHeartbeat> find_arming_heartbeat(const WriteTimeoutMessage& message,
                                                     const DiskRecord& record,
                                                     const std::map<int, HeartbeatRegion>& regions) {
  if (!message.volume && regions.size() != 1) return std::nullopt;
  const auto region = message.volume ? regions.find(*message.volume) : regions.begin();
  if (region == regions.end()) return std::nullopt;
  const auto requests = record.find({message.node, region->first});
  if (requests == record.end()) return std::nullopt;
  std::optional<ArmingHeartbeat> last;
  for (const HeartbeatWrite& write : heartbeat_writes(requests->second, region->second))
    if (write.good() && write.checksum_ok && *write.finished <= message.at)
      last = ArmingHeartbeat{*write.finished, std::chrono::milliseconds(write.block.dead_ms)};
  if (last && last->at + message.elapsed > message.at + kElapsedTimeError) return std::nullopt;
  return last;
}

/// True if a negotiation or a fault of the whole node may have delayed the timeout since `armed_at`.
bool is_timeout_delay_explained(const std::vector<Event>& timeline, const WriteTimeoutMessage& message,
                                TimePoint armed_at) {
  const auto extends_timeout = [&](const Event& event) {
    return event.node == message.node && event.at >= armed_at && event.at <= message.at &&
           (is_console_line_with(event, "o2hb: all nodes hb write hung") ||
            is_console_line_with(event, "o2hb: negotiate timeout approved"));
  };
  // Disk faults have another source, and network faults belong to no node.
  const auto delays_node = [&](const Span& span) {
    return span.kind == Span::Kind::fault && span.event_source == event_source::kFault &&
           span.node == message.node && span.from <= message.at && span.to >= armed_at;
  };
  return std::ranges::any_of(timeline, extends_timeout) ||
         std::ranges::any_of(build_time_spans(timeline, timeline.front().at, timeline.back().at),
                             delays_node);
}

}  // namespace

std::vector<LateFence> find_late_fences(const std::vector<Event>& timeline, const DiskRecord& record,
                                        const std::map<int, HeartbeatRegion>& regions) {
  std::vector<LateFence> out;
  for (const WriteTimeoutMessage& message : fatal_write_timeouts(timeline)) {
    const std::optional<ArmingHeartbeat> armed = find_arming_heartbeat(message, record, regions);
    if (!armed) continue;
    const TimePoint fenced_at = armed->at + message.elapsed;
    const std::string text = fmt::format("o2dlm has evicted node {} from domain", message.node);
    const auto eviction = std::ranges::find_if(timeline, [&](const Event& event) {
      return event.at >= armed->at + armed->dead_time && event.at < fenced_at - kElapsedTimeError &&
             event.node != message.node && is_console_line_with(event, text);
    });
    if (eviction == timeline.end() || is_timeout_delay_explained(timeline, message, armed->at)) continue;
    out.push_back({message.node, eviction->node, eviction->at, fenced_at,
                   armed->dead_time - Topology::heartbeat_period, message.elapsed});
  }
  return out;
}

}  // namespace o2lab
