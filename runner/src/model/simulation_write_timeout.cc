// SPDX-License-Identifier: GPL-2.0-or-later
// The rules of the heartbeat write timeout. A node fences itself if it has completed no heartbeat for
// write_timeout(). After half of that time, it reports the stall to the lowest live node. If all live nodes
// have stalled, the lowest one restarts the timeout of each.
#include <utility>

#include "model/simulation.h"

namespace o2lab::model {

void Simulation::arm_write_timeout(SimulatedNode& node, int region) {
  RegionState& state = node.regions[region];
  if (!state.is_running || state.heartbeats_until_steady > 0) return;
  state.has_failed = state.is_negotiation_due = false;
  state.stalled_nodes.reset();
  start_timer(node, Timer::write_timeout, region, node.timeouts.write_timeout());
  start_timer(node, Timer::negotiation, region, node.timeouts.negotiation_delay());
}

/// With global heartbeat, a node survives as long as more than half of its regions work.
void Simulation::expire_write_timeout(SimulatedNode& node, int region) {
  if (shape_.membership == Membership::global_heartbeat) {
    observe({Topic::write_timeout, node.number}, 1);
    node.regions[region].has_failed = node.regions[region].counts_for_quorum;
    if (2 * node.count_regions(&RegionState::has_failed) <
        node.count_regions(&RegionState::counts_for_quorum))
      return;
  }
  fence(node, kByDiskTimeout);
}

void Simulation::negotiate(SimulatedNode& node, int region) {
  RegionState& state = node.regions[region];
  state.is_negotiation_due = state.recipients.any();
  // A disk that returns errors has failed, and has not merely stalled.
  if (state.is_negotiation_due || state.has_last_heartbeat_failed || node.live().none()) return;
  const int lowest = shape_.numbers.lowest_of(elements_of(node.live()));
  state.is_approving = lowest == node.number;
  if (!state.is_approving || !state.stalled_nodes[lowest]) log(node, LogMessage::stalled);
  if (!state.is_approving) {
    state.recipients = only(lowest);
  } else if (state.stalled_nodes.set(lowest) == node.live()) {
    log(node, LogMessage::all_stalled);
    arm_write_timeout(node, region);
    state.recipients = node.live().reset(lowest);
  } else {
    start_timer(node, Timer::negotiation, region, 1s);
  }
  send_negotiation_messages(node, region);
}

/// Each message waits for its connection and for its answer, and so holds up the following ones.
void Simulation::send_negotiation_messages(SimulatedNode& node, int region) {
  RegionState& state = node.regions[region];
  for (const int peer : shape_.numbers.sorted(elements_of(state.recipients))) {
    if (!node.peers[peer].has_error) {
      if (node.peers[peer].is_connected && !std::exchange(state.awaits_answer, true))
        send(node, peer,
             {state.is_approving ? Segment::Type::approval : Segment::Type::stall_report,
              node.peers[peer].socket, region});
      return;
    }
    state.recipients.reset(peer);
    state.awaits_answer = false;
  }
  if (std::exchange(state.is_negotiation_due, false)) start_timer(node, Timer::negotiation, region, 0s);
}

void Simulation::receive_negotiation_message(SimulatedNode& node, int peer, const Segment& segment) {
  RegionState& state = node.regions[segment.region];
  if (segment.type == Segment::Type::answer) {
    state.recipients.reset(peer);
    state.awaits_answer = false;
    return send_negotiation_messages(node, segment.region);
  }
  if (segment.type == Segment::Type::stall_report) {
    state.stalled_nodes.set(peer);
  } else if (state.exists) {
    log(node, LogMessage::extension_approved);
    arm_write_timeout(node, segment.region);
  }
  send(node, peer, {Segment::Type::answer, segment.socket, segment.region});
}

}  // namespace o2lab::model
