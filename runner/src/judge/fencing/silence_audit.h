// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that the disk heartbeat declares a node down only if the node really stopped writing heartbeats, and
// neither too early nor too late.
#pragma once

#include <map>
#include <vector>

#include "base/event_log.h"
#include "cluster/heartbeat_block.h"
#include "judge/audit_result.h"
#include "judge/fencing/disk_record.h"

namespace o2lab {

inline constexpr const char* kDownNodeStoppedHeartbeatAuditName = "a_node_called_down_was_silent";
/// Follows the node's name in the finding for a heartbeat that has stopped without a fault.
inline constexpr const char* kWroteNoHeartbeat = "wrote no heartbeat";

/// For disk heartbeat: checks each region DOWN event of node A about node B (o2hb_node_event of class region;
/// the event for the whole node follows from the last region) against the recorded writes of B's block, by
/// the logic of o2hb_check_slot() and o2hb_thread() in fs/ocfs2/cluster/. A DOWN is correct if one of these
/// holds:
/// - A leaves the region itself (o2hb_shutdown_slot() declares everyone down).
/// - B's block has generation 0 (B left in order), or its generation changed.
/// - B's block had no new heartbeat (hb_seq changed, checksum valid) between B's last one and A's last read
/// for at least B's own write timeout, which is one period less than hb_dead_ms: by then, B had fenced
/// itself. The error of A's clock and the duration of the read are tolerated.
///
/// If B was silent, A may have read the block at most dead threshold + 2 times. More reads mean that A
/// noticed too late, however slow the host is. B must also have stopped, or have been under a fault that
/// ended at most `kMaxFaultEffectDelay` before its last heartbeat. Otherwise B's heartbeat stopped for no
/// reason. If B fenced itself only after its eviction, that is a finding too; see find_late_fences().
///
/// Not judged, but counted in `looked_at`: events from before the case (restored from a checkpoint), events
/// that A's clock cannot place, nodes A with a clock fault, nodes B without a recorded heartbeat, regions on
/// an unknown volume. If no o2hb_beat tells which of several volumes a region is on, one that justifies the
/// DOWN is enough. `timeline`: from convert_event_times_to_host_clock(). `regions`: by volume.
AuditResult audit_down_nodes_stopped_heartbeating(const std::vector<Event>& timeline,
                                                  const DiskRecord& record,
                                                  const std::map<int, HeartbeatRegion>& regions);

}  // namespace o2lab
