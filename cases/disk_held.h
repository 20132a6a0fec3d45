// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers that wait for a node's data writes to be held back by a disk fault, or to reach the disk.
#pragma once

#include <algorithm>

#include "caseapi/lab.h"
#include "disk/disk_log.h"

namespace o2lab {

/// Waits for a write of `node` outside the heartbeat region that began after `since` and satisfies `matches`.
/// `what` describes the condition for the timeout message.
inline void wait_data_write(Lab& lab, Node& node, const HeartbeatRegion& region, TimePoint since,
                            Duration limit, const std::string& what,
                            const std::function<bool(const DiskRequest&)>& matches) {
  lab.wait_until(fmt::format("a write of {} to {}", node.name(), what), limit, [&] {
    DiskLog log(lab.cluster().path(node.number()).log_file());
    log.refresh();
    const bool found =
        std::any_of(log.requests().begin(), log.requests().end(), [&](const DiskRequest& request) {
          return request.at >= since && request.changes_data() && matches(request) &&
                 !region.slot_of(request.offset);
        });
    return PredicateResult{found, "no such write"};
  });
}

/// Waits for a data write that has been submitted and has not completed.
inline void wait_held_write(Lab& lab, Node& node, const HeartbeatRegion& region, TimePoint since,
                            Duration limit) {
  wait_data_write(lab, node, region, since, limit, "be held",
                  [](const DiskRequest& request) { return !request.finished; });
}

/// Waits for a data write that has reached the disk.
inline void wait_done_write(Lab& lab, Node& node, const HeartbeatRegion& region, TimePoint since,
                            Duration limit) {
  wait_data_write(lab, node, region, since, limit, "reach the disk",
                  [](const DiskRequest& request) { return request.done(); });
}

}  // namespace o2lab
