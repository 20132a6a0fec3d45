// SPDX-License-Identifier: GPL-2.0-or-later
// Time windows for expected events, computed from the timeouts of the topology.
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// The delay that a busy two-core host may add to the guest kernel's timers.
inline constexpr Duration kHostSlack = 1500ms;

/// Returns the window from a disk fault to the self-fence by o2hb_write_timeout
/// (fs/ocfs2/cluster/heartbeat.c). The kernel's timer starts at the last successful write. If the case does
/// not wait for a write first, `older` is the maximum age of that write at the time of the fault. The window
/// is narrow enough to catch a timer that is one heartbeat too short.
inline Window disk_timeout_window(const Lab& lab, Duration older = 0s) {
  return between(lab.topology().write_timeout() - older - 1500ms,
                 lab.topology().write_timeout_latest() + kHostSlack);
}

/// Returns the window from a network cut to the self-fence by o2quo_make_decision
/// (fs/ocfs2/cluster/quorum.c).
inline Window quorum_window(const Lab& lab) {
  return between(lab.topology().quorum_decision_earliest() - 500ms,
                 lab.topology().quorum_decision_latest() + kHostSlack);
}

/// Expects the death of a node that is about to be isolated from all its peers. Depending on the stack, the
/// node fences itself on loss of quorum, or its peers power it off. `slack` widens the window at both ends.
[[nodiscard]] inline ExpectedFence expect_isolated_node_fenced(Lab& lab, Node& node, Duration slack = 0s) {
  const StackBounds bounds = lab.stack().bounds();
  return lab.expect_fence(
      node, bounds.fences_itself ? Cause::quorum : Cause::host_power,
      between(bounds.cut_off_earliest - 500ms - slack, bounds.cut_off_latest + kHostSlack + slack));
}
/// The name of expect_isolated_node_fenced() in earlier releases.
inline ExpectedFence expect_end_of_cut_off(Lab& lab, Node& node, Duration slack = 0s) {
  return expect_isolated_node_fenced(lab, node, slack);
}

/// Returns a time that is long enough for the stack to declare a node dead and to fence an isolated node.
inline Duration time_to_detect_and_fence(const Lab& lab) {
  const StackBounds bounds = lab.stack().bounds();
  return bounds.fences_itself ? bounds.dead_latest + bounds.cut_off_latest : bounds.dead_latest;
}
/// The name of time_to_detect_and_fence() in earlier releases.
inline Duration time_for_any_decision(const Lab& lab) {
  return time_to_detect_and_fence(lab);
}

/// Returns how long a node may pause right after a heartbeat write without being declared dead. The next
/// write comes up to one period after the node resumes. Half a period is subtracted as a margin for a busy
/// host.
inline Duration max_undetected_pause(const Lab& lab) {
  return lab.topology().dead_earliest() - Topology::heartbeat_period / 2;
}
/// The name of max_undetected_pause() in earlier releases.
inline Duration longest_unmissed_pause(const Lab& lab) {
  return max_undetected_pause(lab);
}

/// Returns the maximum time from a node's death to the end of its recovery. After the detection, recovering
/// the lock domain and the journal takes 1 to 3 s, and longer on a loaded host.
inline Duration recovery_latest(const Lab& lab) {
  return lab.stack().bounds().dead_latest + 12s;
}

}  // namespace o2lab
