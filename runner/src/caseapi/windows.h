// SPDX-License-Identifier: GPL-2.0-or-later
// Time windows for expected events, from the timeouts of the topology.
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// Delay that a host with two busy cores may add to the kernel's timers.
inline constexpr Duration kHostSlack = 1500ms;

/// From a fault of the disk path to the fence by o2hb_write_timeout (fs/ocfs2/cluster/heartbeat.c). The timer
/// starts at the last good write: `older` is how long before the fault that may be, for a case that does not
/// wait for a write first. A timer that is one beat too short is outside the window.
inline Window disk_timeout_window(const Lab& lab, Duration older = 0s) {
  return between(lab.topology().write_timeout() - older - 1500ms,
                 lab.topology().write_timeout_latest() + kHostSlack);
}

/// From a cut to the fence by o2quo_make_decision (fs/ocfs2/cluster/quorum.c).
inline Window quorum_window(const Lab& lab) {
  return between(lab.topology().quorum_decision_earliest() - 500ms,
                 lab.topology().quorum_decision_latest() + kHostSlack);
}

/// Expects the end of a node that is about to lose all its peers, as the stack brings it about: by its own
/// quorum decision, or by the power switch. `slack` widens the window at both ends.
[[nodiscard]] inline ExpectedFence expect_end_of_cut_off(Lab& lab, Node& node, Duration slack = 0s) {
  const StackBounds bounds = lab.stack().bounds();
  return lab.expect_fence(
      node, bounds.fences_itself ? Cause::quorum : Cause::host_power,
      between(bounds.cut_off_earliest - 500ms - slack, bounds.cut_off_latest + kHostSlack + slack));
}

/// Long enough for the stack to declare a node dead, and to end one that it takes for cut off.
inline Duration time_for_any_decision(const Lab& lab) {
  const StackBounds bounds = lab.stack().bounds();
  return bounds.fences_itself ? bounds.dead_latest + bounds.cut_off_latest : bounds.dead_latest;
}

/// The longest pause right after a heartbeat write that must not get a node declared dead, less half a beat
/// for a busy host. The next beat comes up to one period after the node resumes.
inline Duration longest_unmissed_pause(const Lab& lab) {
  return lab.topology().dead_earliest() - Topology::heartbeat_period / 2;
}

/// From a death to the end of its recovery: detection, then recovery of the domain and the journal, which
/// takes 1 to 3 s, more on a loaded host.
inline Duration recovery_latest(const Lab& lab) {
  return lab.stack().bounds().dead_latest + 12s;
}

}  // namespace o2lab
