// SPDX-License-Identifier: GPL-2.0-or-later
// The members of Lab that read the disk heartbeat from the host.
#include <algorithm>

#include "caseapi/lab.h"
#include "disk/disk_log.h"
#include "storage/volume_devices.h"

namespace o2lab {

namespace {

/// Returns whether `request` is a completed heartbeat write of `node`.
bool is_heartbeat_write(const DiskRequest& request, const HeartbeatRegion& region, int node) {
  return request.kind == DiskRequest::Kind::write && request.done() &&
         region.slot_of(request.offset) == region.numbers.number_of(node);
}

HeartbeatBlock block_by_node(HeartbeatBlock block, const NodeNumbers& numbers) {
  // A slot that was never written has the number 0.
  if (block.checksum != 0 || block.node != 0) block.node = numbers.node_of(block.node);
  block.slot = numbers.node_of(block.slot);
  return block;
}

}  // namespace

std::vector<HeartbeatBlock> Lab::read_heartbeat(const HeartbeatRegion& region, int volume) {
  std::vector<HeartbeatBlock> blocks =
      decode_heartbeat(cluster_.disk(volume).read(region.start_byte, region.bytes()), region.block_bytes);
  for (HeartbeatBlock& block : blocks) block = block_by_node(block, topology().numbers);
  std::ranges::sort(blocks, {}, &HeartbeatBlock::slot);
  return blocks;
}

std::optional<TimePoint> Lab::last_heartbeat_write(Node& node, const HeartbeatRegion& region,
                                                   TimePoint before, int volume) {
  DiskLog log(cluster_.path(node.number(), volume).log_file());
  log.refresh();
  std::optional<TimePoint> last;
  for (const DiskRequest& request : log.requests())
    if (is_heartbeat_write(request, region, node.number()) && *request.finished <= before)
      last = *request.finished;
  return last;
}

std::vector<HeartbeatWrite> Lab::heartbeat_writes_of(Node& node, int volume) {
  DiskLog log(cluster_.path(node.number(), volume).log_file());
  log.refresh();
  std::vector<HeartbeatWrite> writes = heartbeat_writes(log.requests(), heartbeat_region(volume));
  for (HeartbeatWrite& write : writes) write.block = block_by_node(write.block, topology().numbers);
  return writes;
}

void Lab::wait_heartbeat_write(Node& node, int volume) {
  const HeartbeatRegion region = heartbeat_region(volume);
  const size_t position = events_.position();
  const TimePoint since = Clock::now();
  const VolumeDevices devices(events_.since(0, VolumeDevices::is_relevant));
  const auto beat_after = [&](TimePoint from) {
    return [&, from](const Event& event) {
      return event.node == node.number() && devices.volume_of_heartbeat(event) == volume && event.at > from;
    };
  };
  // A node has no heartbeat trace events if the case loaded its modules itself.
  const bool traced = !events_.since(0, beat_after(since - 2 * Topology::heartbeat_period)).empty();
  std::optional<TimePoint> written;
  wait_until(fmt::format("a heartbeat write of {}", node.name()), 2 * Topology::heartbeat_period + 3s, [&] {
    DiskLog log(cluster_.path(node.number(), volume).log_file());
    log.refresh();
    // A disk write that a fault has delayed until now keeps its original start time, so the write does not
    // count as a new heartbeat.
    for (const DiskRequest& request : log.requests())
      if (request.at > since && is_heartbeat_write(request, region, node.number())) written = request.at;
    return PredicateResult{written.has_value(), "none yet"};
  });
  if (!traced) return;
  // Also wait until the node has seen the write complete. If it were frozen earlier, its write timeout would
  // still count from the previous write.
  wait_event(fmt::format("{} to see its heartbeat written", node.name()), position, 10s,
             beat_after(*written - Topology::heartbeat_period / 2));
}

}  // namespace o2lab
