// SPDX-License-Identifier: GPL-2.0-or-later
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
  TimePoint at;     ///< when the survivor declared it down; `begun` if it had not by then
  TimePoint begun;  ///< when the survivor's console reported the start of the replay
};

/// The o2hb_node_event of a timeline, as what each node holds of the others. A node that leaves a region
/// removes its own link and then those of living nodes, which declares nobody dead. It does so when it comes
/// back without them: such a down event is moved to then.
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
