// SPDX-License-Identifier: GPL-2.0-or-later
// Checks, from the console logs, that fs/dlm releases the locks of a lost node only after the node was
// fenced.
#pragma once

#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"

namespace o2lab {

/// The removal of a node from an fs/dlm lockspace by a surviving node, without a leave request from the
/// removed node. The removal releases the locks of the removed node.
struct Eviction {
  int survivor = 0;
  int evicted_node = 0;
  int volume = -1;  ///< -1 if the lockspace belongs to no volume
  /// when the evicted node had joined; TimePoint::min() if it joined before the first event
  TimePoint member_since;
  TimePoint at;  ///< when the console line reached the host, which is never earlier than the eviction
};
std::vector<Eviction> find_lockspace_evictions(const std::vector<Event>& timeline);

inline constexpr const char* kFenceBeforeLockRecoveryAuditName = "fence_before_lock_recovery";

/// Checks that every eviction comes after the lost node has stopped, and after the power switch has confirmed
/// this or the node has booted again. dlm_controld accepts either as proof. A death without an eviction gives
/// the result "skip", or a finding if the lockspace was recovered anyway.
AuditResult audit_fence_before_lock_recovery(const std::vector<Event>& timeline);

}  // namespace o2lab
