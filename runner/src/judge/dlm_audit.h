// SPDX-License-Identifier: GPL-2.0-or-later
// What the consoles say about the members of fs/dlm's lockspaces.
#pragma once

#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"

namespace o2lab {

/// A node took another out of a lockspace that it had not left by itself, and so gave its locks away.
struct Eviction {
  int survivor = 0;
  int lost = 0;
  int volume = -1;         ///< -1: the lockspace is of no volume
  TimePoint member_since;  ///< when it joined; TimePoint::min() before the timeline
  TimePoint at;            ///< when the line reached the host, so never too early
};
std::vector<Eviction> evictions_of(const std::vector<Event>& timeline);

inline constexpr const char* kFenceBeforeLocks = "fence_before_lock_recovery";

/// Checks that every eviction comes after the end of the node that had the locks, and after the power switch
/// has confirmed that end or the node has booted again: dlm_controld takes either as proof. After a death
/// without an eviction the result is skip, or a finding if the lockspace was recovered all the same.
AuditResult audit_fence_before_locks(const std::vector<Event>& timeline);

}  // namespace o2lab
