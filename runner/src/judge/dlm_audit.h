// SPDX-License-Identifier: GPL-2.0-or-later
// Checks, from the console logs, that fs/dlm releases the locks of a lost node only after the node was
// fenced.
#pragma once

#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"

namespace o2lab {

/// A survivor removed another node from a lockspace that the node had not asked to leave, which released its
/// locks.
struct Eviction {
  int survivor = 0;
  int lost = 0;
  int volume = -1;         ///< -1 if the lockspace belongs to no volume
  TimePoint member_since;  ///< when the lost node joined; TimePoint::min() if before the timeline
  TimePoint at;  ///< when the console line reached the host, which is never earlier than the eviction
};
std::vector<Eviction> evictions_of(const std::vector<Event>& timeline);

inline constexpr const char* kFenceBeforeLocks = "fence_before_lock_recovery";

/// Checks that every eviction comes after the lost node has stopped, and after the power switch has confirmed
/// this or the node has booted again. dlm_controld accepts either as proof. A death without an eviction gives
/// the result "skip", or a finding if the lockspace was recovered anyway.
AuditResult audit_fence_before_locks(const std::vector<Event>& timeline);

}  // namespace o2lab
