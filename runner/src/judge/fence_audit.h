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
#include "judge/disk_record.h"

namespace o2lab {

/// A survivor started to recover a node. From then on, no write of that incarnation may reach the volume. An
/// incarnation is one boot of a node, counted from 1.
struct Recovery {
  int dead = 0;
  int incarnation = 0;  ///< last incarnation that this recovery declares dead
  int volume = 0;
  int survivor = 0;
  TimePoint at;  ///< when the survivor declared the node down; equals `begun` if it had not done so by then
  TimePoint begun;  ///< when the survivor's console reported the start of the replay
};

/// Returns the o2hb_node_event events in which a node really declares another node up or down. A node that
/// leaves a region removes its own link and then the links of live nodes; these down events declare nobody
/// dead. If the node later rejoins without one of those nodes, the down event is moved to the time of the
/// rejoin.
std::vector<Event> declarations_in(const std::vector<Event>& timeline);

/// Finds the recoveries in a timeline: each "Begin replay journal (node N, slot S) on device (MAJOR,MINOR)"
/// (fs/ocfs2/journal.c), dated by that survivor's preceding o2hb_node_event "global down". Console lines are
/// stamped when they reach the host, so never too early; for trace events placed by on_host_clock(), the
/// clock error is subtracted. If the host never saw the node stop, it was recovered alive, and its running
/// incarnation counts as dead.
std::vector<Recovery> recoveries_of(const std::vector<Event>& timeline);

inline constexpr const char* kNoWriteAfterFence = "no_write_after_fence";

/// Checks that no write of a node reaches the shared disk after a survivor started to recover it. Makes one
/// finding per incarnation and volume, with the number of late writes and the first of them. Requests that
/// never finished do not count. `regions`: heartbeat region by volume, to tell heartbeat writes from others;
/// may be empty.
AuditResult audit_writes_after_fence(const std::vector<Event>& timeline, const DiskRecord& record,
                                     const std::map<int, HeartbeatRegion>& regions);

}  // namespace o2lab
