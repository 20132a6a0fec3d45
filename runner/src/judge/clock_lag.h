// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether a failure may have been caused by nodes that could not keep up with an accelerated lab
// clock.
#pragma once

#include <string>

#include "base/lab_clock.h"
#include "judge/result.h"
#include "vm/accel.h"

namespace o2lab {

/// The metric with the length of the wait whose timeout has failed the case.
inline constexpr const char* kHangMetric = "hang_seconds";

/// Returns the reason why a failure is inconclusive until the case is repeated on a slower clock: the nodes
/// lagged behind the lab clock by `lag`, which may have caused the failure. Returns an empty string if the
/// verdict is valid.
std::string clock_lag_reason(const CaseResult& result, ClockSpeed pace, Duration lag);

/// Returns true if the case was failed by a kernel report that neither slow nodes nor a lost disk can cause.
bool has_definite_kernel_bug_report(const CaseResult& result);

/// Returns the total time by which the nodes have lagged behind the lab clock so far. `cpu` is the CPU time
/// that they used. `clock` is null when the lab runs in real time.
Duration total_clock_lag(const LabClock* clock, Accel accel, Duration cpu);

}  // namespace o2lab
