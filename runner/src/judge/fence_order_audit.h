// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that a node is declared dead only after a cluster manager has fenced it.
#pragma once

#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"

namespace o2lab {

inline constexpr const char* kFenceBeforeDown = "fence_before_down";

/// Checks the order of fencing, down events and journal replay where a cluster manager fences:
/// - A node's journal may be replayed only after some node has declared the node dead.
/// - Each node that replays the journal must declare the node dead, too.
/// - No node may declare it dead before the fence of that incarnation was confirmed.
/// A fence is confirmed by the event power/done (cluster/host_power.h) or sbd/counts (sbd_record.h). The
/// lab/volume events map regions to volumes; without them, an event in any region is accepted. `timeline`
/// must come from convert_event_times_to_host_clock(). Two events that are closer than the error of the
/// guest's clock have no proven order, which is a finding.
AuditResult audit_fence_order(const std::vector<Event>& timeline);

}  // namespace o2lab
