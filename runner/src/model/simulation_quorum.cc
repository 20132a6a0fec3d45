// SPDX-License-Identifier: GPL-2.0-or-later
// The rules for the time of a quorum decision. A node decides when a lost peer still heartbeats after
// still_up_delay(). The decision waits for every other peer that heartbeats without a connection, until that
// peer connects, dies or has had the same delay. Symlink membership has no quorum.
#include <utility>

#include "model/quorum_rule.h"
#include "model/simulation.h"

namespace o2lab::model {

void Simulation::quorum_sees_member(SimulatedNode& node, int peer, bool is_live) {
  QuorumState& quorum = node.quorum;
  if (is_live && !quorum.connected[peer]) {
    quorum.awaited.set(peer);
    return;
  }
  // The last decision about an unreachable peer has counted the node that is now gone.
  if (has_quorum_fixes_ && !is_live && (node.live() & ~quorum.connected & ~quorum.awaited).any()) {
    quorum.is_decision_pending = true;
    quorum.awaited.set(peer);
  }
  stop_awaiting(node, peer);
}

void Simulation::quorum_sees_connection(SimulatedNode& node, int peer, bool is_working) {
  if (shape_.membership == Membership::symlinks) return;
  if (is_working) {
    stop_awaiting(node, peer);
  } else {
    if (node.quorum.connected[peer] && node.live()[peer]) node.quorum.awaited.set(peer);
    start_timer_unless_pending(node, Timer::quorum_delay, peer, node.timeouts.still_up_delay());
  }
  node.quorum.connected[peer] = is_working;
}

void Simulation::expire_quorum_delay(SimulatedNode& node, int peer) {
  if (!shape_.has_quorum_fixes) node.quorum.may_have_stale_decision = true;
  if (node.quorum.awaited[peer] || !has_quorum_fixes_) node.quorum.is_decision_pending = true;
  stop_awaiting(node, peer);
}

void Simulation::stop_awaiting(SimulatedNode& node, int peer) {
  QuorumState& quorum = node.quorum;
  if (!quorum.awaited[peer]) return;
  if (quorum.awaited.reset(peer).none() && std::exchange(quorum.is_decision_pending, false))
    node.timers.set(Timer::quorum_decision, 0, now_ + up_to(lag_ / 4));
}

void Simulation::make_quorum_decision(SimulatedNode& node) {
  node.timers.cancel(Timer::quorum_decision, 0);
  if (shape_.membership == Membership::symlinks) return;
  if (has_quorum_fixes_ && node.quorum.awaited.any()) {
    node.quorum.is_decision_pending = true;
    return;
  }
  const QuorumDecision decision = decide_quorum(node.number, elements_of(node.live()),
                                                elements_of(node.quorum.connected), shape_.numbers);
  if (decision.fences) return fence(node, kByQuorum);
  observe({Topic::quorum_kept, node.number}, quorum_value(decision.connected, decision.heartbeating));
}

}  // namespace o2lab::model
