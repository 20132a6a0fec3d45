// SPDX-License-Identifier: GPL-2.0-or-later
// The membership and fencing protocol of `o2member watch`, as a state machine without I/O. ../PROTOCOL.md
// describes its failure model, states, messages, safety property and timeouts.
#pragma once

#include <array>
#include <bit>
#include <bitset>
#include <cstdint>
#include <cstring>

#include "host.h"

namespace o2member {

/// A NodeSet is indexed by node number, which is both the corosync nodeid and `num` in configfs.
inline constexpr size_t kMaxNodes = 255;
using NodeSet = std::bitset<kMaxNodes>;

/// A message between the watches of one volume. Corosync delivers these to all nodes in the same order.
struct Message {
  enum class Type : uint8_t {
    join_request = 1,     ///< the sender has not linked itself, so it does not use the volume
    member_announce = 2,  ///< the sender has linked itself; nodes not in `possible_members` need no fencing
    join_ack = 3,         ///< the sender has linked `subject`, in reply to its join request `sequence`
    fence_succeeded = 4,  ///< `subject` is confirmed dead
    fence_failed = 5,     ///< the sender's attempt to fence `subject` has failed
  };
  Type type = Type::join_request;
  uint32_t subject = 0;
  uint32_t sequence = 0;
  /// The session id of the subject's watch, or 0 if the sender does not know it. The subject of join_request
  /// and member_announce is the sender.
  uint64_t session = 0;
  NodeSet possible_members;  ///< the nodes that the sender has linked or considers lost

  static constexpr size_t kSize = 4 + 1 + 4 + 4 + 8 + 32;
  using Bytes = std::array<uint8_t, kSize>;
  Bytes encode() const;
  /// Returns false if the data is not a valid Message.
  static bool decode(const void* data, size_t size, Message& message);
};

/// The side effects of the protocol. Implementations must not call back into MembershipProtocol.
class MembershipActions {
 public:
  virtual ~MembershipActions() = default;
  /// These add or remove a member (a peer or this node) in configfs. They return true on success.
  virtual bool link(uint32_t node) = 0;
  virtual bool unlink(uint32_t node) = 0;
  /// Returns whether this machine is still recovering the journal of `node`.
  virtual bool in_recovery(uint32_t node) = 0;
  /// Returns false if the message cannot be sent now. Corosync accepts none during a membership change.
  virtual bool send(const Message& message) = 0;
  /// Asks all watches whether their nodes use this volume. Each negative reply must be passed to
  /// MembershipProtocol::on_not_in_use(), which must not be called for any other reason.
  virtual void send_usage_query(uint64_t query_id) = 0;
  /// Starts fencing a node that was lost at `lost_at`. The result goes to
  /// MembershipProtocol::on_fence_result() with the same `request_id`. Returns false if fencing cannot be
  /// started; no result follows then, and the protocol retries.
  virtual bool fence(uint32_t node, uint32_t request_id, Clock::time_point lost_at) = 0;
};

/// This node's view of the membership of one volume. The rules are:
/// - A node joins by sending join_request. All peers in the group link it and send join_ack. The node links
///   the peers, and links itself last.
/// - A node that leaves the group cleanly has unmounted and unlinked itself, so it is unlinked immediately.
/// - A node that disappears from the group is lost. It stays linked until fence_succeeded is delivered.
/// - Only a quorate partition fences. The lowest-numbered member starts, and one more member joins in after
///   every third failure or overdue result.
/// - A join_request from a linked node proves that its previous incarnation has ended. A node that still used
///   the volume would have its own link, because removing that link resets the machine.
/// - If the group has no member, absent configured nodes are suspected: they may be partitioned away and use
///   the volume. They are fenced before the first node joins, unless they reply that they do not use it.
/// - No node is admitted while any node is lost, or while its own journal is being recovered.
/// The class allocates no memory after construction.
class MembershipProtocol {
 public:
  struct Timeouts {
    Milliseconds rejoin{2000};           ///< how long a lost node may take to rejoin before it is fenced
    Milliseconds startup{20'000};        ///< how long to wait for nodes that are absent at the first join
    Milliseconds fence_result{120'000};  ///< how long to wait for a fencer before the next one joins in
  };
  MembershipProtocol(MembershipActions& actions, uint32_t self, const Timeouts& timeouts)
      : actions_(actions), self_(self), timeouts_(timeouts) {}

  /// Resets the state for a new connection to corosync. `linked` holds the links that are in configfs now,
  /// possibly from an earlier run. `session` is a random number other than 0.
  void start(const NodeSet& linked, const NodeSet& configured, uint64_t session);
  /// Updates the set of nodes in corosync's configuration.
  void configure(const NodeSet& configured) { configured_ = configured; }
  /// Handles a change of the process group. The nodes in `left` have left cleanly, and those in `lost` have
  /// not.
  void on_view_change(const NodeSet& view, const NodeSet& joined, const NodeSet& left, const NodeSet& lost,
                      Clock::time_point now);
  void on_message(uint32_t from, const Message& message, Clock::time_point now);
  void on_quorum_change(bool quorate, Clock::time_point now);
  void on_fence_result(uint32_t node, uint32_t request_id, bool success, Clock::time_point now);
  /// Handles the reply of `node` that it does not use this volume. The node would have to join the volume's
  /// group before it could start to use the volume.
  void on_not_in_use(uint32_t node, uint64_t query_id, Clock::time_point now);
  /// Performs all actions that are due. Must be called again within tick_interval().
  void tick(Clock::time_point now);
  Milliseconds tick_interval() const;

  const NodeSet& lost() const { return lost_; }
  /// Returns the linked nodes that are lost or have not announced their state. Their links may belong to an
  /// earlier incarnation.
  NodeSet unconfirmed() const { return linked_ & (lost_ | ~announced_); }
  bool is_member() const { return linked_.test(self_); }

 private:
  void announce_state();
  void mark_lost(size_t node, Clock::time_point now, Milliseconds timeout);
  void suspect_absent_nodes(Clock::time_point now);
  void query_suspected_nodes(Clock::time_point now);
  void remove_node(size_t node);
  void admit_pending_nodes();
  void try_to_join(Clock::time_point now);
  bool is_about_current_incarnation(const Message& message) const;
  void fence_lost_nodes(Clock::time_point now);
  bool is_fencer_for(size_t node, Clock::time_point now) const;
  void send(Message::Type type, size_t subject, uint32_t sequence, uint64_t session);
  void flush_send_queue();
  void discard_queued(Message::Type type, size_t subject);

  MembershipActions& actions_;
  const uint32_t self_;
  const Timeouts timeouts_;
  uint64_t session_ = 0;
  uint32_t sequence_ = 0;
  bool quorate_ = false;
  Clock::time_point quorate_since_{};
  uint64_t query_id_ = 0;  ///< replies with any other id are stale
  Clock::time_point next_query_at_{};
  bool has_view_ = false;
  /// This node's latest join request has been delivered back to it. By total order, all peers have received
  /// the request, and no older message is in flight.
  bool join_request_delivered_ = false;
  NodeSet configured_;
  NodeSet known_inactive_;  ///< nodes known not to use the volume when last seen
  NodeSet view_;
  NodeSet linked_;
  NodeSet lost_;               ///< nodes that may use the volume and are not confirmed dead
  NodeSet suspected_;          ///< lost nodes that were found absent and have not been in the view since
  NodeSet fence_in_progress_;  ///< nodes that this node is fencing
  NodeSet link_pending_;       ///< nodes waiting to be linked
  NodeSet ack_pending_;        ///< nodes waiting for this node's join_ack
  NodeSet members_;            ///< peers whose last announcement was member_announce
  NodeSet announced_;  ///< peers that have sent join_request or member_announce since they joined the group
  NodeSet acked_by_;   ///< peers that have acknowledged this node's latest join request
  std::array<uint64_t, kMaxNodes> sessions_{};
  std::array<uint32_t, kMaxNodes> sequences_{};
  std::array<Clock::time_point, kMaxNodes> lost_at_{};
  std::array<Clock::time_point, kMaxNodes> fence_at_{};
  std::array<Clock::time_point, kMaxNodes> first_fence_at_{};
  std::array<uint32_t, kMaxNodes> request_ids_{};
  std::array<uint32_t, kMaxNodes> fence_failures_{};  ///< failed attempts by any node since the loss
  uint32_t last_request_id_ = 0;
  /// Messages that corosync has not accepted yet, in order. Only the newest of each type and subject is kept.
  /// `possible_members` is filled in at send time, because receivers treat every node outside it as inactive.
  std::array<Message, 2 + 3 * kMaxNodes> send_queue_{};
  size_t send_queue_size_ = 0;
};

namespace wire {

static_assert(std::endian::native == std::endian::little, "the wire format is little-endian");

/// put() and get() copy values to and from a packed buffer. Both return the position after the last value.
template <typename... Values>
uint8_t* put(uint8_t* at, const Values&... values) {
  ((std::memcpy(at, &values, sizeof values), at += sizeof values), ...);
  return at;
}

template <typename... Values>
const uint8_t* get(const void* data, Values&... values) {
  const auto* at = static_cast<const uint8_t*>(data);
  ((std::memcpy(&values, at, sizeof values), at += sizeof values), ...);
  return at;
}

}  // namespace wire

}  // namespace o2member
