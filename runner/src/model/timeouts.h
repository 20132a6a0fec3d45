// SPDX-License-Identifier: GPL-2.0-or-later
// The timeouts of o2cb, and the deadlines that follow from them. The time windows of the cases and the
// simulation of a cluster both take their times from here.
#pragma once

#include <set>

#include "base/clock.h"

namespace o2lab {

/// Returns the maximum delay that the kernel's timer wheel adds to a timer of `timeout`. That is the
/// granularity of the timer's wheel level plus one tick (calc_wheel_index() and calc_index() in
/// kernel/time/timer.c). `hz` is CONFIG_HZ. A 60 s timer may fire 5.13 s late at 100 Hz, and 2.05 s late at
/// 250 Hz. For the kernels of a running lab, use O2cbTimeouts::slack().
Duration timer_slack(Duration timeout, unsigned hz = 100);

/// The default values are the kernel's.
struct O2cbTimeouts {
  /// Interval of heartbeat writes and samples: O2HB_REGION_TIMEOUT_MS in fs/ocfs2/cluster/heartbeat.h.
  static constexpr Duration heartbeat_period = 2s;
  /// The number of observed changes after which a slot counts as live: O2HB_LIVE_THRESHOLD in heartbeat.h.
  static constexpr unsigned live_threshold = 2;

  unsigned dead_threshold = 31;
  Duration idle_timeout = 30s;
  Duration keepalive_delay = 2s;
  Duration reconnect_delay = 2s;
  std::set<unsigned> hz = {100};  ///< each value of CONFIG_HZ that a node may have

  /// Returns how late a kernel timer of `timeout` may fire on any node.
  Duration slack(Duration timeout) const;

  /// Returns how long a peer's slot must stay unchanged until the peer is declared dead: threshold x 2 s
  /// (o2hb_check_slot()). Each node also writes this value into its slot as hb_dead_ms, for the others to
  /// compare (o2hb_prepare_block()).
  Duration dead_time() const { return dead_threshold * heartbeat_period; }
  /// Returns the earliest time after a node's death at which a survivor may declare it dead. dead_time()
  /// counts from the last write, which may be one period before the death.
  Duration dead_earliest() const { return dead_time() - heartbeat_period; }
  /// Returns the latest time after a node's last write at which a survivor declares it dead. The survivor may
  /// see that write one period late, and then needs threshold unchanged samples. Each period is a 2 s msleep
  /// plus timer slack.
  Duration dead_latest() const { return (dead_threshold + 1) * (heartbeat_period + slack(heartbeat_period)); }
  /// Returns how long after its last successful write a node fences itself: (threshold - 1) x 2 s. This is
  /// O2HB_MAX_WRITE_TIMEOUT_MS, armed by o2hb_arm_timeout(). Nodes also compare the value in the o2net
  /// handshake.
  Duration write_timeout() const { return (dead_threshold - 1) * heartbeat_period; }
  Duration write_timeout_latest() const { return write_timeout() + slack(write_timeout()); }
  /// Returns how long after its last successful write a node asks for more time: O2HB_NEGO_TIMEOUT_MS.
  Duration negotiation_delay() const { return write_timeout() / 2; }
  /// Returns the delay from a lost connection to the quorum decision: (threshold + 2) x 2 s. A peer that
  /// still heartbeats then counts as "still up". This is O2NET_QUORUM_DELAY_MS in tcp_internal.h, queued by
  /// o2net_idle_timer() and o2net_set_nn_state().
  Duration still_up_delay() const { return (dead_threshold + 2) * heartbeat_period; }
  Duration still_up_latest() const { return still_up_delay() + slack(still_up_delay()); }
  /// A node whose packets are silently dropped makes its quorum decision between these two times after the
  /// cut. The idle timer starts at the last received message (o2net_sc_postpone_idle()), at most one
  /// keepalive interval before the cut.
  Duration quorum_decision_earliest() const { return idle_timeout - keepalive_delay + still_up_delay(); }
  Duration quorum_decision_latest() const { return idle_timeout + slack(idle_timeout) + still_up_latest(); }
};

}  // namespace o2lab
