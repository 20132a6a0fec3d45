// SPDX-License-Identifier: GPL-2.0-or-later
// Extracts the o2hb heartbeat writes of a node, and the gaps between them, from its recorded disk requests.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cluster/heartbeat_block.h"
#include "disk/disk_log.h"

namespace o2lab {

/// One write of a node to a heartbeat region, from the log of the node's disk requests.
struct HeartbeatWrite {
  TimePoint at;  ///< when the node submitted the write
  /// When the write completed. Empty while a fault holds it back, or if the node's disk server ended first.
  std::optional<TimePoint> finished;
  std::string error;         ///< name of the error (such as "EIO") if the write failed; otherwise empty
  bool checksum_ok = false;  ///< hb_cksum matches the block
  HeartbeatBlock block;      ///< the written heartbeat block; its field `slot` is the slot that was written

  bool good() const { return finished && error.empty(); }
};

/// A period without a successful heartbeat write that is longer than the kernel allows.
struct HeartbeatGap {
  TimePoint from;  ///< time of the last successful heartbeat write before the gap
  /// The time of the first successful heartbeat write after the gap. It is empty if the node submitted
  /// further writes but none succeeded.
  std::optional<TimePoint> until;
};

/// Returns the heartbeat writes among the disk requests of a node. A heartbeat write covers exactly one block
/// of the heartbeat region.
std::vector<HeartbeatWrite> heartbeat_writes(const std::vector<DiskRequest>& requests,
                                             const HeartbeatRegion& region);

/// Finds gaps of more than `longest` between successful writes, including the gap of a node that left cleanly
/// and rejoined. The time after the last write counts only if a later write failed or never completed.
std::vector<HeartbeatGap> heartbeat_gaps(const std::vector<HeartbeatWrite>& writes, Duration longest);

/// Computes hb_cksum as o2hb_compute_block_crc_le() (fs/ocfs2/cluster/heartbeat.c) does: crc32_le with seed 0
/// over the block with hb_cksum set to 0.
uint32_t heartbeat_checksum(std::vector<std::byte> block);

/// One element of heartbeat.json: {"node", "volume", "start_byte", "block_bytes", "writes": [{"t_ns",
/// "latency_ns" or null, "slot", "seq", "generation" as hex text, "dead_ms", and only if set: "checksum_ok":
/// false, "error", "by" (hb_node if it differs from the slot)}], "gaps": [{"from_ns", "to_ns" or null,
/// "seconds"}]}. Times are CLOCK_MONOTONIC of the host.
nlohmann::ordered_json heartbeat_json(int node, int volume, const HeartbeatRegion& region,
                                      const std::vector<HeartbeatWrite>& writes, Duration longest);

}  // namespace o2lab
