// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that a node writes nothing to a shared disk once a survivor has begun to recover it.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/event_log.h"
#include "cluster/heartbeat_block.h"
#include "judge/audit_result.h"
#include "judge/fencing/disk_record.h"

namespace o2lab {

inline constexpr int kUnknownVolume = -1;

/// The start of the recovery of a dead node by a surviving node. From then on, no write that the dead node
/// issued before its next boot may reach the volume.
struct Recovery {
  int dead_node = 0;
  int dead_node_boot_number =
      0;           ///< the latest boot of the dead node (counted from 1) that the recovery covers
  int volume = 0;  ///< kUnknownVolume if the journal is on a device that is not a volume of the lab
  int recovering_node = 0;
  /// When the survivor declared the node down, or when its grace period ended if the node logged its eviction
  /// message. It equals the start of the journal replay if no down event preceded the replay.
  TimePoint started_at;
  TimePoint replay_started_at;  ///< when the survivor's console reported the start of the replay
};

/// Finds the recoveries in a timeline: each "Begin replay journal (node N, slot S) on device (MAJOR,MINOR)"
/// (fs/ocfs2/journal.c), dated by that survivor's preceding o2hb_node_event "global down". Console lines are
/// stamped when they reach the host, so never too early; for trace events placed by
/// convert_event_times_to_host_clock(), the clock error is subtracted. If the host never saw the node stop,
/// it was recovered alive, and its running incarnation counts as dead. If the node logged an eviction message
/// of the survivor, the recovery is dated by the end of the survivor's grace period.
std::vector<Recovery> find_node_recoveries(const std::vector<Event>& timeline);

inline constexpr const char* kNoWriteAfterFenceAuditName = "no_write_after_fence";

/// Checks that no write of a node reaches the shared disk after a survivor has started to recover the node.
/// Adds one finding for each boot of a node and each volume, with the number of late writes and the first
/// late write. Requests that never finished are ignored. `regions` has the heartbeat region of each volume,
/// to tell heartbeat writes from other writes, and may be empty.
AuditResult audit_writes_after_fence(const std::vector<Event>& timeline, const DiskRecord& record,
                                     const std::map<int, HeartbeatRegion>& regions);

}  // namespace o2lab
