// SPDX-License-Identifier: GPL-2.0-or-later
// The rules of o2net. Of two live nodes, the higher one connects, and the lower one accepts. Both must have
// the same timeouts. A connection on which nothing arrives for the idle timeout stays open, but does not
// count for quorum until the next message.
#include <utility>

#include "model/simulation.h"

namespace o2lab::model {

void Simulation::schedule_connect(SimulatedNode& node, int peer) {
  const Duration delay =
      std::max<Duration>(0s, node.peers[peer].last_attempt + node.timeouts.reconnect_delay - now_);
  start_timer_unless_pending(node, Timer::connect, peer, delay);
  start_timer_unless_pending(node, Timer::connect_expiry, peer, delay + node.timeouts.idle_timeout);
}

/// After an error, the next attempt waits for Timer::connect_expiry, unless the connection was idle.
void Simulation::connect(SimulatedNode& node, int peer) {
  PeerState& state = node.peers[peer];
  if (has_higher_number(peer, node.number) || state.socket != 0 || (state.has_error && !state.is_idle))
    return;
  state.last_attempt = now_;
  state.socket = ++last_unique_number_;
  state.has_error = false;
  schedule_connect(node, peer);
  send(node, peer, {Segment::Type::syn, state.socket});
}

void Simulation::accept(SimulatedNode& node, int peer, int socket) {
  PeerState& state = node.peers[peer];
  if (!node.configured[peer]) log(node, LogMessage::unknown_node);
  if (!node.live()[peer] || state.socket != 0)
    return deliver(node.number, peer, {Segment::Type::reset, socket});
  state.socket = socket;
  state.has_error = state.is_idle = false;
  schedule_connect(node, peer);
  send(node, peer, {Segment::Type::handshake, socket});
}

void Simulation::check_handshake(SimulatedNode& node, int peer) {
  PeerState& state = node.peers[peer];
  if (node.settings() != nodes_[peer].settings()) {
    log(node, LogMessage::other_timeout);
    return close(node, peer, true);
  }
  // A node that has restarted may join only after its old links are gone.
  if (state.linked_boot == 0) state.linked_boot = nodes_[peer].boot;
  if (shape_.membership == Membership::symlinks && state.linked_boot != nodes_[peer].boot)
    return close(node, peer, false);
  log(node, has_higher_number(node.number, peer) ? LogMessage::connected : LogMessage::accepted);
  state.is_connected = true;
  state.is_idle = false;
  node.timers.cancel(Timer::connect_expiry, peer);
  restart_idle_timer(node, peer);
  observe({Topic::connection, node.number, peer}, kConnected);
  quorum_sees_connection(node, peer, true);
  for (int region = 0; region < shape_.regions; ++region) send_negotiation_messages(node, region);
}

void Simulation::close(SimulatedNode& node, int peer, bool is_error) {
  PeerState& state = node.peers[peer];
  if (state.socket != 0) send(node, peer, {Segment::Type::close, std::exchange(state.socket, 0)});
  state.has_error = is_error || state.is_connected;
  node.timers.cancel(Timer::keepalive, peer);
  node.timers.cancel(Timer::idle, peer);
  if (std::exchange(state.is_connected, false)) {
    log(node, LogMessage::disconnected);
    observe({Topic::connection, node.number, peer}, kClosed);
    quorum_sees_connection(node, peer, false);
  }
  schedule_connect(node, peer);
  for (int region = 0; region < shape_.regions; ++region) send_negotiation_messages(node, region);
}

void Simulation::release_peer(SimulatedNode& node, int peer) {
  close(node, peer, true);
  node.peers[peer].is_idle = false;
  node.peers[peer].linked_boot = 0;
  for (const Timer timer : {Timer::connect, Timer::connect_expiry, Timer::quorum_delay})
    node.timers.cancel(timer, peer);
}

void Simulation::receive(SimulatedNode& node, int peer, const Segment& segment) {
  using Type = Segment::Type;
  PeerState& state = node.peers[peer];
  if (segment.type == Type::syn) return send(node, peer, {Type::syn_ack, segment.socket});
  if (segment.type == Type::ack) return accept(node, peer, segment.socket);
  if (segment.type == Type::close || segment.type == Type::reset) {
    std::erase_if(state.blocked, [&](const BlockedSocket& one) { return one.socket == segment.socket; });
    if (segment.socket != state.socket) return;
    state.socket = 0;
    return close(node, peer, false);
  }
  if (segment.socket != state.socket) return deliver(node.number, peer, {Type::reset, segment.socket});
  if (segment.type == Type::syn_ack) {
    send(node, peer, {Type::ack, segment.socket});
    return send(node, peer, {Type::handshake, segment.socket});
  }
  if (segment.type == Type::handshake) {
    // If the peer has closed the socket already, its handshake may never be sent or read.
    if (nodes_[peer].peers[node.number].socket == segment.socket || !loses_narrow_race())
      check_handshake(node, peer);
    return;
  }
  if (!state.is_connected) return;
  if (std::exchange(state.is_idle, false)) {
    observe({Topic::connection, node.number, peer}, kConnected);
    node.timers.cancel(Timer::quorum_delay, peer);
    quorum_sees_connection(node, peer, true);
  }
  restart_idle_timer(node, peer);
  if (segment.type == Type::keepalive)
    send(node, peer, {Type::keepalive_reply, segment.socket});
  else if (segment.type != Type::keepalive_reply)
    receive_negotiation_message(node, peer, segment);
}

void Simulation::restart_idle_timer(SimulatedNode& node, int peer) {
  start_timer(node, Timer::keepalive, peer, node.timeouts.keepalive_delay);
  start_timer(node, Timer::idle, peer, node.timeouts.idle_timeout);
}

void Simulation::expire_idle_timer(SimulatedNode& node, int peer) {
  log(node, LogMessage::idle);
  if (!std::exchange(node.peers[peer].is_idle, true)) observe({Topic::connection, node.number, peer}, kIdle);
  quorum_sees_connection(node, peer, false);
  restart_idle_timer(node, peer);
}

}  // namespace o2lab::model
