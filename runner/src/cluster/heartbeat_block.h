// SPDX-License-Identifier: GPL-2.0-or-later
// The on-disk format of the o2cb heartbeat, for reading it from the host.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <vector>

#include "base/node_numbers.h"

namespace o2lab {

/// The location of a volume's heartbeat region. Configfs shows it in the region's attributes start_block,
/// block_bytes and blocks.
struct HeartbeatRegion {
  uint64_t start_byte = 0;  ///< counted from the start of the disk, which may precede that of the volume
  uint32_t block_bytes = 512;
  uint32_t blocks = 0;
  NodeNumbers numbers = {};  ///< a node writes to the slot with its number; not stored

  /// Returns the slot that contains the byte `offset`, or nothing if the offset is outside the region.
  std::optional<int> slot_of(uint64_t offset) const;
  uint64_t bytes() const { return uint64_t{block_bytes} * blocks; }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(HeartbeatRegion, start_byte, block_bytes, blocks)

/// struct o2hb_disk_heartbeat_block (fs/ocfs2/cluster/ocfs2_heartbeat.h), decoded from little endian.
struct HeartbeatBlock {
  int slot = 0;  ///< index in the region, which is the node number
  /// hb_seq: the writer's clock in seconds since the epoch. It is 0 in an empty slot and after a clean
  /// shutdown.
  uint64_t sequence = 0;
  int node = 0;             ///< hb_node: the writer's node number
  uint32_t checksum = 0;    ///< hb_cksum: the CRC32 of the block
  uint64_t generation = 0;  ///< hb_generation: random per region start; 0 after a clean shutdown
  uint32_t dead_ms = 0;     ///< hb_dead_ms: the writer's dead time, milliseconds
};

/// Decodes all slots of a region image; an incomplete last block is ignored.
std::vector<HeartbeatBlock> decode_heartbeat(std::span<const std::byte> region, uint32_t block_bytes);

}  // namespace o2lab
