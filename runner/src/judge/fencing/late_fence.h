// SPDX-License-Identifier: GPL-2.0-or-later
// Finds nodes that were still running at their eviction, because their heartbeat write timeout fired late.
#pragma once

#include <map>
#include <vector>

#include "base/event_log.h"
#include "cluster/heartbeat_block.h"
#include "judge/fencing/disk_record.h"

namespace o2lab {

/// A self-fence by disk timeout that followed the node's eviction from a lock domain.
struct LateFence {
  int node = 0;
  int evicted_by = 0;
  TimePoint evicted_at;
  TimePoint fenced_at;
  Duration timeout{};  ///< the write timeout that the node's dead threshold gives
  Duration elapsed{};  ///< when the timeout fired, by the node's own message
};

/// Returns the late fences that a punctual timer would have prevented. o2cb cannot prevent the following
/// ones, so they are omitted:
/// - The peer evicted the node before the node's own dead time had passed, as after stale reads or with a
///   lower threshold.
/// - The node was paused, starved or had a wrong clock, or its timeout was extended by negotiation.
/// - The node kept writing heartbeats that its peers did not see.
/// With several regions, only timeouts of plain SCSI disks are judged.
/// Without a mounted volume there is no eviction. `timeline` is sorted by time, and `regions` is by volume.
std::vector<LateFence> find_late_fences(const std::vector<Event>& timeline, const DiskRecord& record,
                                        const std::map<int, HeartbeatRegion>& regions);

}  // namespace o2lab
