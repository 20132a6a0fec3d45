// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether a failure may have been caused by nodes that could not keep up with an accelerated lab
// clock.
#pragma once

#include <string>

#include "base/time/lab_clock.h"
#include "judge/result.h"
#include "vm/accel.h"

namespace o2lab {

/// The metric with the length of the wait whose timeout has failed the case.
inline constexpr const char* kHangMetric = "hang_seconds";
/// The metric with corosync's token timeout, in a failed case on a stack that has one.
inline constexpr const char* kTokenMetric = "token_seconds";

/// When the nodes of an attempt have waited for the host.
struct HostLag {
  std::vector<LagPeriod> periods = {};
  Duration at_unknown_times{};

  /// Returns for how long at least one node has waited between these times.
  Duration between(TimePoint from, TimePoint to) const;
};

/// `cpu` is the CPU time that the nodes have used in the attempt. `clock` is null in real time.
HostLag host_lag_of(const LabClock* clock, Accel accel, Duration cpu);

/// For a measured time outside its bounds.
ExplainingLag lag_to_miss_bounds(Duration measured, Duration lower, Duration upper);
/// For a timeout that has expired. Nothing shows how late the awaited event would have come, so the host
/// must have taken half of the time.
ExplainingLag lag_to_exhaust(Duration timeout);
/// For an unexpected death or eviction: the shortest silence after which the cluster gives up on a node.
ExplainingLag lag_to_lose_member(const CaseResult& result);

/// Returns the proof that the host has caused a failure, which is then repeated on a slower clock. Returns an
/// empty string if the verdict is final.
std::string clock_lag_reason(const CaseResult& result, ClockSpeed pace, const HostLag& lag);

/// A stall of the host ends. A lockup that is reported again, or after which a wait expires, has not ended.
bool has_lasting_lockup(const CaseResult& result);

/// Returns true if the case was failed by a kernel report that neither slow nodes nor a lost disk can cause.
bool has_definite_kernel_bug_report(const CaseResult& result);
/// True if a finding of the case is too early to be a consequence of `host_failure`.
bool had_failed_before(const CaseResult& result, const Finding& host_failure);

}  // namespace o2lab
