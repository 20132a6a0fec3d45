// SPDX-License-Identifier: GPL-2.0-or-later
#include "membership.h"

#include <algorithm>

namespace o2member {

namespace {

constexpr uint32_t kMagic = 0x6f326d31;  // "o2m1"
constexpr Milliseconds kFenceRetryInterval{1000};
constexpr uint32_t kFailuresPerFencer = 3;  // after this many failures, the next node also starts fencing
constexpr Milliseconds kQueryInterval{1000};
constexpr Milliseconds kActiveTickInterval{100};
constexpr Milliseconds kSendRetryInterval{10};
constexpr Milliseconds kIdleTickInterval{60'000};

}  // namespace

Message::Bytes Message::encode() const {
  Bytes bytes{};
  uint8_t* at = wire::put(bytes.data(), kMagic, type, subject, sequence, session);
  for (size_t node = 0; node < kMaxNodes; ++node)
    if (possible_members.test(node)) at[node / 8] = static_cast<uint8_t>(at[node / 8] | 1 << node % 8);
  return bytes;
}

bool Message::decode(const void* data, size_t size, Message& message) {
  if (size != kSize) return false;
  uint32_t magic = 0;
  const uint8_t* at =
      wire::get(data, magic, message.type, message.subject, message.sequence, message.session);
  if (magic != kMagic || message.type < Type::join_request || message.type > Type::fence_failed ||
      message.subject >= kMaxNodes)
    return false;
  for (size_t node = 0; node < kMaxNodes; ++node)
    message.possible_members.set(node, (at[node / 8] >> node % 8 & 1) != 0);
  return true;
}

void MembershipProtocol::start(const NodeSet& linked, const NodeSet& configured, uint64_t session) {
  linked_ = linked;
  configured_ = configured;
  session_ = session;
  query_id_ = session;
  next_query_at_ = {};
  last_request_id_ = static_cast<uint32_t>(session);
  has_view_ = false;
  join_request_delivered_ = false;
  for (NodeSet* set : {&known_inactive_, &view_, &lost_, &suspected_, &fence_in_progress_, &link_pending_,
                       &ack_pending_, &members_, &announced_, &acked_by_})
    set->reset();
  sessions_.fill(0);
  send_queue_size_ = 0;
}

void MembershipProtocol::on_view_change(const NodeSet& view, const NodeSet& joined, const NodeSet& left,
                                        const NodeSet& lost, Clock::time_point now) {
  view_ = view;
  for (size_t node = 0; node < kMaxNodes; ++node) {
    if (node == self_) continue;
    if (left.test(node) || lost.test(node) || joined.test(node)) {
      for (NodeSet* set : {&suspected_, &link_pending_, &ack_pending_, &members_, &announced_, &acked_by_})
        set->reset(node);
      // Queued messages about this node are stale: they concern an incarnation that has ended, or one that
      // has turned out to be alive.
      for (const auto type :
           {Message::Type::join_ack, Message::Type::fence_succeeded, Message::Type::fence_failed})
        discard_queued(type, node);
    }
    if (left.test(node)) remove_node(node);
    // The node counts as lost even if it is not linked here. Other nodes may have admitted it, and this node
    // may be the one that has to fence it.
    if (lost.test(node)) mark_lost(node, now, timeouts_.rejoin);
    // The link is from an earlier run of the watch, and the node has left the group since. Only the peers or
    // the node's own next watch can report whether it still uses the volume.
    if (!has_view_ && linked_.test(node) && !view.test(node)) {
      mark_lost(node, now, timeouts_.rejoin);
      suspected_.set(node);
    }
  }
  has_view_ = true;
  if (joined.any()) announce_state();
  tick(now);
}

void MembershipProtocol::announce_state() {
  if (linked_.test(self_)) {
    send(Message::Type::member_announce, self_, 0, session_);
    return;
  }
  ++sequence_;
  acked_by_.reset();
  join_request_delivered_ = false;
  send(Message::Type::join_request, self_, sequence_, session_);
}

void MembershipProtocol::on_message(uint32_t from, const Message& message, Clock::time_point now) {
  if (from >= kMaxNodes || !has_view_) return;
  const bool from_peer = from != self_;
  switch (message.type) {
    case Message::Type::join_request:
      join_request_delivered_ = join_request_delivered_ ||
                                (!from_peer && message.sequence == sequence_ && message.session == session_);
      if (!from_peer) break;
      discard_queued(Message::Type::fence_succeeded, from);
      if (linked_.test(from) && sessions_[from] != message.session) remove_node(from);
      lost_.reset(from);
      fence_in_progress_.reset(from);
      members_.reset(from);
      known_inactive_.set(from);
      announced_.set(from);
      sessions_[from] = message.session;
      sequences_[from] = message.sequence;
      link_pending_.set(from);
      ack_pending_.set(from);
      break;
    case Message::Type::member_announce:
      if (!from_peer) break;
      discard_queued(Message::Type::fence_succeeded, from);
      announced_.set(from);
      members_.set(from);
      known_inactive_.reset(from);
      sessions_[from] = message.session;
      if (linked_.test(from)) {
        lost_.reset(from);
      } else if (linked_.test(self_)) {
        mark_lost(from, now, Milliseconds(0));  // it uses the volume although it was considered dead
      } else {
        lost_.reset(from);
        link_pending_.set(from);
      }
      // Remove the lost nodes that the sender no longer lists. The sender saw them leave or get fenced while
      // this watch was not in the group.
      for (size_t node = 0; node < kMaxNodes; ++node)
        if (lost_.test(node) && node != from && !view_.test(node) && !message.possible_members.test(node))
          remove_node(node);
      break;
    case Message::Type::join_ack:
      if (message.subject == self_ && message.session == session_ && message.sequence == sequence_)
        acked_by_.set(from);
      break;
    case Message::Type::fence_succeeded:
      if (message.subject != self_ && is_about_current_incarnation(message)) remove_node(message.subject);
      break;
    case Message::Type::fence_failed:
      if (lost_.test(message.subject)) ++fence_failures_[message.subject];
      break;
  }
  tick(now);
}

// A node may reboot and use the volume again before the fence result for its previous incarnation is
// delivered.
bool MembershipProtocol::is_about_current_incarnation(const Message& message) const {
  const uint64_t known_session = sessions_[message.subject];
  if (known_session != 0 && message.session != 0) return known_session == message.session;
  return lost_.test(message.subject);
}

void MembershipProtocol::on_quorum_change(bool quorate, Clock::time_point now) {
  if (!quorate_) quorate_since_ = now;
  quorate_ = quorate;
  // Without quorum this node cannot see what the other partition does, so it discards what it knew about
  // inactive nodes.
  if (!quorate) {
    known_inactive_.reset();
    ++query_id_;
  }
  tick(now);
}

void MembershipProtocol::on_fence_result(uint32_t node, uint32_t request_id, bool success,
                                         Clock::time_point now) {
  // Ignore the result of a request that is obsolete because the node has rejoined.
  if (!fence_in_progress_.test(node) || request_ids_[node] != request_id) return;
  fence_in_progress_.reset(node);
  // This node acts only when its own message is delivered, so that all nodes unlink at the same point in the
  // total order.
  send(success ? Message::Type::fence_succeeded : Message::Type::fence_failed, node, 0, sessions_[node]);
  fence_at_[node] = now + kFenceRetryInterval;
  tick(now);
}

void MembershipProtocol::mark_lost(size_t node, Clock::time_point now, Milliseconds timeout) {
  if (lost_.test(node)) return;
  lost_.set(node);
  known_inactive_.reset(node);
  fence_failures_[node] = 0;
  lost_at_[node] = now;
  fence_at_[node] = first_fence_at_[node] = now + timeout;
}

void MembershipProtocol::suspect_absent_nodes(Clock::time_point now) {
  if ((view_ & members_).any()) return;
  const NodeSet absent = configured_ & ~(view_ | known_inactive_ | lost_);
  for (size_t node = 0; node < kMaxNodes; ++node)
    if (absent.test(node) && node != self_) {
      mark_lost(node, now, timeouts_.startup);
      suspected_.set(node);
    }
}

void MembershipProtocol::query_suspected_nodes(Clock::time_point now) {
  if (!quorate_ || suspected_.none() || now < next_query_at_) return;
  next_query_at_ = now + kQueryInterval;
  actions_.send_usage_query(query_id_);
}

void MembershipProtocol::on_not_in_use(uint32_t node, uint64_t query_id, Clock::time_point now) {
  if (node >= kMaxNodes || query_id != query_id_ || !quorate_ || !suspected_.test(node)) return;
  fence_in_progress_.reset(node);
  remove_node(node);
  tick(now);
}

// The caller must have evidence that the node does not use the volume.
void MembershipProtocol::remove_node(size_t node) {
  if (linked_.test(node) && !actions_.unlink(static_cast<uint32_t>(node))) return;
  linked_.reset(node);
  lost_.reset(node);
  suspected_.reset(node);
  known_inactive_.set(node);
}

void MembershipProtocol::tick(Clock::time_point now) {
  if (!has_view_) return;
  flush_send_queue();
  admit_pending_nodes();
  try_to_join(now);
  query_suspected_nodes(now);
  fence_lost_nodes(now);
}

void MembershipProtocol::admit_pending_nodes() {
  if (lost_.any()) return;
  for (size_t node = 0; node < kMaxNodes; ++node) {
    if (!link_pending_.test(node)) continue;
    const auto number = static_cast<uint32_t>(node);
    if (!linked_.test(node) && (actions_.in_recovery(number) || !actions_.link(number))) continue;
    linked_.set(node);
    link_pending_.reset(node);
    if (ack_pending_.test(node)) send(Message::Type::join_ack, node, sequences_[node], sessions_[node]);
    ack_pending_.reset(node);
  }
}

void MembershipProtocol::try_to_join(Clock::time_point now) {
  if (linked_.test(self_) || !join_request_delivered_ || !quorate_ || !view_.test(self_)) return;
  suspect_absent_nodes(now);
  if (lost_.any()) return;
  NodeSet others = view_;
  others.reset(self_);
  if ((others & ~(announced_ & linked_ & acked_by_)).any() || !actions_.link(self_)) return;
  linked_.set(self_);
  send(Message::Type::member_announce, self_, 0, session_);
}

// At first only the lowest-numbered candidate fences. After repeated failures the next ones join in, because
// the path to the fence device may be broken on just one node. No candidate ever stops trying, because a
// restarted watch has a different failure count than its peers.
bool MembershipProtocol::is_fencer_for(size_t node, Clock::time_point now) const {
  NodeSet candidates = view_ & members_;
  candidates.set(self_, is_member());
  if (candidates.none()) candidates = view_;
  uint32_t rank = 0;
  for (size_t other = 0; other < self_; ++other) rank += candidates.test(other) ? 1 : 0;
  // A hung watch stays in the group but reports no failure, so an overdue result also adds a fencer.
  const auto overdue = (now - std::max(first_fence_at_[node], quorate_since_)) / timeouts_.fence_result;
  return candidates.test(self_) && (rank <= fence_failures_[node] / kFailuresPerFencer || rank <= overdue);
}

void MembershipProtocol::fence_lost_nodes(Clock::time_point now) {
  // After an outage of the whole network the nodes return one by one, and quorum is regained before the last
  // one is back. The rejoin timeout therefore restarts with quorum.
  if (!quorate_ || lost_.none() || now < quorate_since_ + timeouts_.rejoin) return;
  for (size_t node = 0; node < kMaxNodes; ++node) {
    if (!lost_.test(node) || fence_in_progress_.test(node) || now < fence_at_[node] ||
        !is_fencer_for(node, now))
      continue;
    // The node has rejoined the group, but has not yet reported whether it kept the volume mounted.
    if (view_.test(node) && !members_.test(node)) continue;
    fence_in_progress_.set(node);
    request_ids_[node] = ++last_request_id_;
    if (actions_.fence(static_cast<uint32_t>(node), last_request_id_, lost_at_[node])) continue;
    fence_in_progress_.reset(node);
    fence_at_[node] = now + kFenceRetryInterval;
    send(Message::Type::fence_failed, node, 0, sessions_[node]);
  }
}

Milliseconds MembershipProtocol::tick_interval() const {
  if (send_queue_size_ > 0) return kSendRetryInterval;
  return lost_.any() || link_pending_.any() || !is_member() ? kActiveTickInterval : kIdleTickInterval;
}

void MembershipProtocol::send(Message::Type type, size_t subject, uint32_t sequence, uint64_t session) {
  // A new message supersedes a queued one with the same type and subject. join_request and member_announce
  // also supersede each other, since both report the sender's current state.
  discard_queued(type, subject);
  if (type == Message::Type::member_announce) discard_queued(Message::Type::join_request, subject);
  if (type == Message::Type::join_request) discard_queued(Message::Type::member_announce, subject);
  send_queue_[send_queue_size_++] = {.type = type,
                                     .subject = static_cast<uint32_t>(subject),
                                     .sequence = sequence,
                                     .session = session,
                                     .possible_members = {}};
  flush_send_queue();
}

// Stops at the first message that cannot be sent, so that a later message never overtakes an earlier one.
void MembershipProtocol::flush_send_queue() {
  size_t sent = 0;
  for (; sent < send_queue_size_; ++sent) {
    Message& message = send_queue_[sent];
    message.possible_members = linked_ | lost_;
    if (!actions_.send(message)) break;
  }
  std::copy(send_queue_.begin() + static_cast<std::ptrdiff_t>(sent),
            send_queue_.begin() + static_cast<std::ptrdiff_t>(send_queue_size_), send_queue_.begin());
  send_queue_size_ -= sent;
}

void MembershipProtocol::discard_queued(Message::Type type, size_t subject) {
  const auto end = std::remove_if(
      send_queue_.begin(), send_queue_.begin() + static_cast<std::ptrdiff_t>(send_queue_size_),
      [&](const Message& message) { return message.type == type && message.subject == subject; });
  send_queue_size_ = static_cast<size_t>(end - send_queue_.begin());
}

}  // namespace o2member
