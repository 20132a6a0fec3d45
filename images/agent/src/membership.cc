// SPDX-License-Identifier: GPL-2.0-or-later
#include "membership.h"

#include <algorithm>

namespace o2member {

namespace {

constexpr uint32_t kMessageMagic = 0x6f326d31;  // "o2m1"
constexpr Milliseconds kFenceRetryInterval{1000};
constexpr uint32_t kFenceFailuresBeforeNextNode =
    3;  // after this many failures, the next node also starts fencing
constexpr Milliseconds kQueryInterval{1000};
constexpr Milliseconds kActiveTickInterval{100};
constexpr Milliseconds kSendRetryInterval{10};
constexpr Milliseconds kIdleTickInterval{60'000};

}  // namespace

Message::Bytes Message::encode() const {
  Bytes bytes{};
  uint8_t* at = wire::put(bytes.data(), kMessageMagic, type, subject_node, join_sequence, session_id);
  for (size_t node = 0; node < kMaxNodes; ++node)
    if (possible_members.test(node)) at[node / 8] = static_cast<uint8_t>(at[node / 8] | 1 << node % 8);
  return bytes;
}

bool Message::decode(const void* data, size_t size, Message& message) {
  if (size != kEncodedSize) return false;
  uint32_t magic = 0;
  const uint8_t* at =
      wire::get(data, magic, message.type, message.subject_node, message.join_sequence, message.session_id);
  if (magic != kMessageMagic || message.type < Type::join_request || message.type > Type::fence_failed ||
      message.subject_node >= kMaxNodes)
    return false;
  for (size_t node = 0; node < kMaxNodes; ++node)
    message.possible_members.set(node, (at[node / 8] >> node % 8 & 1) != 0);
  return true;
}

void MembershipProtocol::start(const NodeSet& linked, const NodeSet& configured, uint64_t session_id) {
  linked_nodes_ = linked;
  configured_nodes_ = configured;
  own_session_id_ = session_id;
  usage_query_id_ = session_id;
  next_usage_query_at_ = {};
  last_fence_request_id_ = static_cast<uint32_t>(session_id);
  has_group_members_ = false;
  join_request_delivered_ = false;
  for (NodeSet* set :
       {&known_inactive_, &group_members_, &lost_nodes_, &suspected_nodes_, &fence_in_progress_,
        &link_pending_, &ack_pending_, &announced_members_, &announced_peers_, &join_acked_by_})
    set->reset();
  peer_session_ids_.fill(0);
  send_queue_size_ = 0;
}

void MembershipProtocol::on_view_change(const NodeSet& view, const NodeSet& joined, const NodeSet& left,
                                        const NodeSet& lost, Clock::time_point now) {
  group_members_ = view;
  for (size_t node = 0; node < kMaxNodes; ++node) {
    if (node == own_node_number_) continue;
    if (left.test(node) || lost.test(node) || joined.test(node)) {
      for (NodeSet* set : {&suspected_nodes_, &link_pending_, &ack_pending_, &announced_members_,
                           &announced_peers_, &join_acked_by_})
        set->reset(node);
      // Discard the queued messages about the node that has left or joined. They concern either a membership
      // that has ended, or a node that has turned out to be alive.
      for (const auto type :
           {Message::Type::join_ack, Message::Type::fence_succeeded, Message::Type::fence_failed})
        discard_queued(type, node);
    }
    if (left.test(node)) remove_node(node);
    // A node that disappears from the process group counts as lost even if this node has not linked it. Other
    // nodes may have admitted the lost node, and this node may be the one that has to fence it.
    if (lost.test(node)) mark_lost(node, now, timeouts_.rejoin);
    // At startup, configfs may hold a link that an earlier run of the daemon created for a node that is no
    // longer in the process group. Only the peers, or that node's daemon after a restart, can report whether
    // the node still uses the volume.
    if (!has_group_members_ && linked_nodes_.test(node) && !view.test(node)) {
      mark_lost(node, now, timeouts_.rejoin);
      suspected_nodes_.set(node);
    }
  }
  has_group_members_ = true;
  if (joined.any()) announce_state();
  tick(now);
}

void MembershipProtocol::announce_state() {
  if (linked_nodes_.test(own_node_number_)) {
    send(Message::Type::member_announce, own_node_number_, 0, own_session_id_);
    return;
  }
  ++own_join_sequence_;
  join_acked_by_.reset();
  join_request_delivered_ = false;
  send(Message::Type::join_request, own_node_number_, own_join_sequence_, own_session_id_);
}

void MembershipProtocol::on_message(uint32_t from, const Message& message, Clock::time_point now) {
  if (from >= kMaxNodes || !has_group_members_) return;
  const bool from_peer = from != own_node_number_;
  switch (message.type) {
    case Message::Type::join_request:
      join_request_delivered_ =
          join_request_delivered_ || (!from_peer && message.join_sequence == own_join_sequence_ &&
                                      message.session_id == own_session_id_);
      if (!from_peer) break;
      discard_queued(Message::Type::fence_succeeded, from);
      if (linked_nodes_.test(from) && peer_session_ids_[from] != message.session_id) remove_node(from);
      lost_nodes_.reset(from);
      fence_in_progress_.reset(from);
      announced_members_.reset(from);
      known_inactive_.set(from);
      announced_peers_.set(from);
      peer_session_ids_[from] = message.session_id;
      peer_join_sequences_[from] = message.join_sequence;
      link_pending_.set(from);
      ack_pending_.set(from);
      break;
    case Message::Type::member_announce:
      if (!from_peer) break;
      discard_queued(Message::Type::fence_succeeded, from);
      announced_peers_.set(from);
      announced_members_.set(from);
      known_inactive_.reset(from);
      peer_session_ids_[from] = message.session_id;
      if (linked_nodes_.test(from)) {
        lost_nodes_.reset(from);
      } else if (linked_nodes_.test(own_node_number_)) {
        mark_lost(from, now, Milliseconds(0));  // the sender uses the volume although it was considered dead
      } else {
        lost_nodes_.reset(from);
        link_pending_.set(from);
      }
      // Remove the lost nodes that are missing from the sender's `possible_members`. The sender saw those
      // nodes leave or get fenced while this daemon was not in the process group.
      for (size_t node = 0; node < kMaxNodes; ++node)
        if (lost_nodes_.test(node) && node != from && !group_members_.test(node) &&
            !message.possible_members.test(node))
          remove_node(node);
      break;
    case Message::Type::join_ack:
      if (message.subject_node == own_node_number_ && message.session_id == own_session_id_ &&
          message.join_sequence == own_join_sequence_)
        join_acked_by_.set(from);
      break;
    case Message::Type::fence_succeeded:
      if (message.subject_node != own_node_number_ && is_about_current_session(message))
        remove_node(message.subject_node);
      break;
    case Message::Type::fence_failed:
      if (lost_nodes_.test(message.subject_node)) ++fence_failures_[message.subject_node];
      break;
  }
  tick(now);
}

// Returns whether a fence result concerns the node's current membership. A fenced node may reboot and use the
// volume again before the result of its fencing is delivered.
bool MembershipProtocol::is_about_current_session(const Message& message) const {
  const uint64_t known_session = peer_session_ids_[message.subject_node];
  if (known_session != 0 && message.session_id != 0) return known_session == message.session_id;
  return lost_nodes_.test(message.subject_node);
}

void MembershipProtocol::on_quorum_change(bool quorate, Clock::time_point now) {
  if (!quorate_) quorate_since_ = now;
  quorate_ = quorate;
  // Without quorum, this node cannot see whether nodes in the other partition mount the volume. It therefore
  // forgets which nodes were known not to use the volume.
  if (!quorate) {
    known_inactive_.reset();
    ++usage_query_id_;
  }
  tick(now);
}

void MembershipProtocol::on_fence_result(uint32_t node, uint32_t request_id, bool success,
                                         Clock::time_point now) {
  // Ignore the result of a request that is obsolete because the node has rejoined.
  if (!fence_in_progress_.test(node) || fence_request_ids_[node] != request_id) return;
  fence_in_progress_.reset(node);
  // The fenced node is not unlinked here, but when corosync delivers this message. All nodes then unlink it
  // at the same point in the message order.
  send(success ? Message::Type::fence_succeeded : Message::Type::fence_failed, node, 0,
       peer_session_ids_[node]);
  next_fence_attempt_at_[node] = now + kFenceRetryInterval;
  tick(now);
}

void MembershipProtocol::mark_lost(size_t node, Clock::time_point now, Milliseconds timeout) {
  if (lost_nodes_.test(node)) return;
  lost_nodes_.set(node);
  known_inactive_.reset(node);
  fence_failures_[node] = 0;
  lost_at_[node] = now;
  next_fence_attempt_at_[node] = first_fence_attempt_at_[node] = now + timeout;
}

void MembershipProtocol::suspect_absent_nodes(Clock::time_point now) {
  if ((group_members_ & announced_members_).any()) return;
  const NodeSet absent = configured_nodes_ & ~(group_members_ | known_inactive_ | lost_nodes_);
  for (size_t node = 0; node < kMaxNodes; ++node)
    if (absent.test(node) && node != own_node_number_) {
      mark_lost(node, now, timeouts_.startup);
      suspected_nodes_.set(node);
    }
}

void MembershipProtocol::query_suspected_nodes(Clock::time_point now) {
  if (!quorate_ || suspected_nodes_.none() || now < next_usage_query_at_) return;
  next_usage_query_at_ = now + kQueryInterval;
  actions_.send_usage_query(usage_query_id_);
}

void MembershipProtocol::on_not_in_use(uint32_t node, uint64_t query_id, Clock::time_point now) {
  if (node >= kMaxNodes || query_id != usage_query_id_ || !quorate_ || !suspected_nodes_.test(node)) return;
  fence_in_progress_.reset(node);
  remove_node(node);
  tick(now);
}

// The caller must have evidence that the node does not use the volume.
void MembershipProtocol::remove_node(size_t node) {
  if (linked_nodes_.test(node) && !actions_.unlink(static_cast<uint32_t>(node))) return;
  linked_nodes_.reset(node);
  lost_nodes_.reset(node);
  suspected_nodes_.reset(node);
  known_inactive_.set(node);
}

void MembershipProtocol::tick(Clock::time_point now) {
  if (!has_group_members_) return;
  flush_send_queue();
  admit_pending_nodes();
  try_to_join(now);
  query_suspected_nodes(now);
  fence_lost_nodes(now);
}

void MembershipProtocol::admit_pending_nodes() {
  if (lost_nodes_.any()) return;
  for (size_t node = 0; node < kMaxNodes; ++node) {
    if (!link_pending_.test(node)) continue;
    const auto number = static_cast<uint32_t>(node);
    if (!linked_nodes_.test(node) && (actions_.is_recovering_node(number) || !actions_.link(number)))
      continue;
    linked_nodes_.set(node);
    link_pending_.reset(node);
    if (ack_pending_.test(node))
      send(Message::Type::join_ack, node, peer_join_sequences_[node], peer_session_ids_[node]);
    ack_pending_.reset(node);
  }
}

void MembershipProtocol::try_to_join(Clock::time_point now) {
  if (linked_nodes_.test(own_node_number_) || !join_request_delivered_ || !quorate_ ||
      !group_members_.test(own_node_number_))
    return;
  suspect_absent_nodes(now);
  if (lost_nodes_.any()) return;
  NodeSet others = group_members_;
  others.reset(own_node_number_);
  if ((others & ~(announced_peers_ & linked_nodes_ & join_acked_by_)).any() ||
      !actions_.link(own_node_number_))
    return;
  linked_nodes_.set(own_node_number_);
  send(Message::Type::member_announce, own_node_number_, 0, own_session_id_);
}

// Returns whether this node should fence `node`. At first only the lowest-numbered member fences. After
// repeated failures the next members also try, because the path to the fence device may be broken on just one
// node. No node ever stops trying, because a restarted daemon has a different failure count than its peers.
bool MembershipProtocol::should_fence(size_t node, Clock::time_point now) const {
  NodeSet candidates = group_members_ & announced_members_;
  candidates.set(own_node_number_, is_member());
  if (candidates.none()) candidates = group_members_;
  uint32_t rank = 0;
  for (size_t other = 0; other < own_node_number_; ++other) rank += candidates.test(other) ? 1 : 0;
  // A hung daemon stays in the process group but reports no fencing failure. Each fence timeout that passes
  // without a result therefore makes one more node try.
  const auto overdue =
      (now - std::max(first_fence_attempt_at_[node], quorate_since_)) / timeouts_.fence_result;
  return candidates.test(own_node_number_) &&
         (rank <= fence_failures_[node] / kFenceFailuresBeforeNextNode || rank <= overdue);
}

void MembershipProtocol::fence_lost_nodes(Clock::time_point now) {
  // After an outage of the whole network the nodes return one by one, and quorum is regained before the last
  // one is back. Lost nodes therefore get the full rejoin timeout again, counted from when quorum was
  // regained.
  if (!quorate_ || lost_nodes_.none() || now < quorate_since_ + timeouts_.rejoin) return;
  for (size_t node = 0; node < kMaxNodes; ++node) {
    if (!lost_nodes_.test(node) || fence_in_progress_.test(node) || now < next_fence_attempt_at_[node] ||
        !should_fence(node, now))
      continue;
    // The node has rejoined the group, but has not yet reported whether it kept the volume mounted.
    if (group_members_.test(node) && !announced_members_.test(node)) continue;
    fence_in_progress_.set(node);
    fence_request_ids_[node] = ++last_fence_request_id_;
    if (actions_.fence(static_cast<uint32_t>(node), last_fence_request_id_, lost_at_[node])) continue;
    fence_in_progress_.reset(node);
    next_fence_attempt_at_[node] = now + kFenceRetryInterval;
    send(Message::Type::fence_failed, node, 0, peer_session_ids_[node]);
  }
}

Milliseconds MembershipProtocol::tick_interval() const {
  if (send_queue_size_ > 0) return kSendRetryInterval;
  return lost_nodes_.any() || link_pending_.any() || !is_member() ? kActiveTickInterval : kIdleTickInterval;
}

void MembershipProtocol::send(Message::Type type, size_t subject_node, uint32_t join_sequence,
                              uint64_t session_id) {
  // A new message supersedes a queued one with the same type and subject. join_request and member_announce
  // also supersede each other, since both report the sender's current state.
  discard_queued(type, subject_node);
  if (type == Message::Type::member_announce) discard_queued(Message::Type::join_request, subject_node);
  if (type == Message::Type::join_request) discard_queued(Message::Type::member_announce, subject_node);
  send_queue_[send_queue_size_++] = {.type = type,
                                     .subject_node = static_cast<uint32_t>(subject_node),
                                     .join_sequence = join_sequence,
                                     .session_id = session_id,
                                     .possible_members = {}};
  flush_send_queue();
}

// Sends the queued messages in order. Stops at the first message that cannot be sent, so that a later message
// never overtakes an earlier one.
void MembershipProtocol::flush_send_queue() {
  size_t sent = 0;
  for (; sent < send_queue_size_; ++sent) {
    Message& message = send_queue_[sent];
    message.possible_members = linked_nodes_ | lost_nodes_;
    if (!actions_.send(message)) break;
  }
  std::copy(send_queue_.begin() + static_cast<std::ptrdiff_t>(sent),
            send_queue_.begin() + static_cast<std::ptrdiff_t>(send_queue_size_), send_queue_.begin());
  send_queue_size_ -= sent;
}

void MembershipProtocol::discard_queued(Message::Type type, size_t subject_node) {
  const auto end = std::remove_if(
      send_queue_.begin(), send_queue_.begin() + static_cast<std::ptrdiff_t>(send_queue_size_),
      [&](const Message& message) { return message.type == type && message.subject_node == subject_node; });
  send_queue_size_ = static_cast<size_t>(end - send_queue_.begin());
}

}  // namespace o2member
