// SPDX-License-Identifier: GPL-2.0-or-later
// The simulated network. TCP doubles its retransmission timeout after each loss, so a connection can stay
// silent after a repair for as long as the fault has lasted. ARP can end that silence at any earlier time.
#include <utility>

#include "model/simulation.h"

namespace o2lab::model {

namespace {

constexpr Duration kMaxRetransmissionTimeout = 120s;  // TCP_RTO_MAX
/// The first timeout of a SYN, or the interval of ARP requests, with a margin.
constexpr Duration kFirstRetryDelay = 1500ms;
/// With keepalives as its only samples, TCP needs this long to forget a long round trip.
constexpr Duration kRoundTripMemory = 60s;

}  // namespace

/// A cut takes precedence, and otherwise the latest fault, as in LinkFaults.
const Action* Simulation::link_fault(int from, int to) const {
  const Action* out = nullptr;
  for (const ActiveFault& fault : faults_) {
    const Action& action = fault.change.action;
    const bool applies = (action.nodes[from] && action.peers[to]) ||
                         (!action.one_way && action.nodes[to] && action.peers[from]);
    if (fault.change.node == 0 && applies && (out == nullptr || out->verb != Verb::cut)) out = &action;
  }
  return out;
}

bool Simulation::has_link_fault(int from, int to, Verb verb) const {
  const Action* fault = link_fault(from, to);
  return fault != nullptr && fault->verb == verb;
}

void Simulation::send(SimulatedNode& node, int peer, const Segment& segment) {
  std::vector<BlockedSocket>& blocked = node.peers[peer].blocked;
  if (const auto socket = std::ranges::find(blocked, segment.socket, &BlockedSocket::socket);
      socket != blocked.end()) {
    const bool is_connecting = !socket->unsent.empty() && socket->unsent[0].type == Segment::Type::syn;
    // Without acknowledgements, TCP sends new data until its first timeout, and at most once afterwards.
    const bool may_send = (socket->unsent.empty() && now_ - socket->since < up_to(500ms)) ||
                          (segment.type >= Segment::Type::keepalive && loses_narrow_race() &&
                           !std::exchange(socket->has_sent_late, true));
    if (is_connecting)
      blocked.erase(socket);
    else if (socket->has_first_arrived && may_send)
      deliver(node.number, peer, segment);
    else
      socket->unsent.push_back(segment);
    return;
  }
  BlockedSocket socket{segment.socket, now_, kNever, {segment}};
  if (transmit(node, peer, socket)) return;
  blocked.push_back(socket);
  set_retransmit_timer(node, peer);
}

/// Returns whether the peer has acknowledged all segments of the socket.
bool Simulation::transmit(SimulatedNode& node, int peer, BlockedSocket& socket) {
  const int self = node.number;
  socket.retry_at = kNever;
  if (!nodes_[peer].is_on() || has_link_fault(self, peer, Verb::cut)) return false;
  const bool is_retry = now_ > socket.since;
  if (has_link_fault(self, peer, Verb::reset_connections)) {
    // The receiver ignores a reset whose sequence number is not the next one.
    if (!socket.has_first_arrived && !loses_narrow_race())
      deliver(self, peer, {Segment::Type::reset, socket.socket});
    return false;
  }
  // A lost acknowledgement or ARP reply delays a segment too.
  if ((has_link_fault(self, peer, Verb::drop) || has_link_fault(peer, self, Verb::drop)) &&
      (random_.one_in(10) || loses_narrow_race())) {
    socket.retry_at = now_ + retransmission_delay(node.peers[peer], socket);
    return false;
  }
  if (has_link_fault(peer, self, Verb::cut)) {
    // Without ARP replies, the sender may have lost the peer's address.
    if (socket.has_first_arrived || (is_retry ? random_.one_in(2) : loses_narrow_race())) return false;
    do {
      deliver(self, peer, socket.unsent.front());
      socket.unsent.erase(socket.unsent.begin());
    } while (!socket.unsent.empty() && random_.one_in(2));
    socket.has_first_arrived = true;
    return false;
  }
  for (const Segment& segment : socket.unsent) deliver(self, peer, segment);
  if (is_retry) end_silence(self, peer, socket.since);
  const bool is_opening = !socket.unsent.empty() && socket.unsent[0].type <= Segment::Type::ack;
  const bool is_closed_at_peer = is_retry && !is_opening && nodes_[peer].peers[self].socket != socket.socket;
  if (!nodes_[peer].paused_since &&
      (is_closed_at_peer || has_link_fault(peer, self, Verb::reset_connections)) && !loses_narrow_race())
    deliver(peer, self, {Segment::Type::reset, socket.socket});
  return true;
}

void Simulation::retransmit(SimulatedNode& node, int peer) {
  for (BlockedSocket& socket : std::exchange(node.peers[peer].blocked, {}))
    if (socket.retry_at > now_ || !transmit(node, peer, socket))
      node.peers[peer].blocked.push_back(std::move(socket));
  set_retransmit_timer(node, peer);
}

void Simulation::set_retransmit_timer(SimulatedNode& node, int peer) {
  Duration first = kNever;
  for (const BlockedSocket& socket : node.peers[peer].blocked) first = std::min(first, socket.retry_at);
  node.timers.set(Timer::retransmit, peer, first);
}

/// A paused node receives its frames when it resumes.
void Simulation::deliver(int from, int to, const Segment& segment) {
  SimulatedNode& receiver = nodes_[to];
  if (!receiver.is_on() || has_link_fault(from, to, Verb::cut)) return;
  receiver.peers[from].unread.push_back(segment);
  if (receiver.timers.is_pending(Timer::receive, from)) return;
  const Duration delay = has_link_fault(from, to, Verb::delay) ? link_fault(from, to)->by : 0s;
  receiver.timers.set(Timer::receive, from,
                      receiver.paused_since.value_or(now_) + delay + 1ms + up_to(lag_ / 2));
}

void Simulation::end_silence(int one, int other, Duration began) {
  for (PeerState* end : {&nodes_[one].peers[other], &nodes_[other].peers[one]}) {
    if (now_ - std::exchange(end->silence_ended, now_) > kRoundTripMemory) end->silence = 0s;
    end->silence = std::max(end->silence, now_ - began);
  }
}

Duration Simulation::retransmission_delay(const PeerState& peer, const BlockedSocket& socket) {
  Duration timeout = now_ - socket.since;
  if (socket.since - peer.silence_ended < kRoundTripMemory && loses_narrow_race())
    timeout += 2 * peer.silence;
  return part_of(std::min(timeout, kMaxRetransmissionTimeout) * 9 / 8 + kFirstRetryDelay,
                 retransmission_percent_);
}

void Simulation::schedule_retransmissions() {
  for (SimulatedNode& node : nodes_)
    for (int peer = 1; peer <= shape_.nodes; ++peer) {
      if (node.peers[peer].blocked.empty() || node.paused_since || !nodes_[peer].is_on() ||
          has_link_fault(node.number, peer, Verb::cut))
        continue;
      for (BlockedSocket& socket : node.peers[peer].blocked)
        if (socket.retry_at == kNever)
          socket.retry_at = now_ + retransmission_delay(node.peers[peer], socket);
      set_retransmit_timer(node, peer);
    }
}

}  // namespace o2lab::model
