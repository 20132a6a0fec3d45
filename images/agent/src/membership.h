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

/// A protocol message between the `o2member watch` daemons that manage one volume. Corosync delivers the
/// messages to all nodes in the same order.
struct Message {
  enum class Type : uint8_t {
    /// The sender asks to become a member. It has no link for itself, so it does not use the volume.
    join_request = 1,
    /// The sender is a member of the volume. Nodes that are not in its `possible_members` need no fencing.
    member_announce = 2,
    /// The sender has linked `subject_node`, in reply to that node's join request number `join_sequence`.
    join_ack = 3,
    fence_succeeded = 4,  ///< the node `subject_node` is confirmed dead
    fence_failed = 5,     ///< the sender's attempt to fence `subject_node` has failed
  };
  Type type = Type::join_request;
  uint32_t subject_node = 0;
  uint32_t join_sequence = 0;
  /// The random id that the daemon on `subject_node` chose when it joined the process group, or 0 if the
  /// sender does not know that id. In join_request and member_announce, `subject_node` is the sender.
  uint64_t session_id = 0;
  NodeSet possible_members;  ///< the nodes that the sender has linked or considers lost

  static constexpr size_t kEncodedSize = 4 + 1 + 4 + 4 + 8 + 32;
  using Bytes = std::array<uint8_t, kEncodedSize>;
  Bytes encode() const;
  /// Returns false if the data is not a valid Message.
  static bool decode(const void* data, size_t size, Message& message);
};

/// The side effects of the protocol. Implementations must not call back into MembershipProtocol.
class MembershipActions {
 public:
  virtual ~MembershipActions() = default;
  /// link() adds a node (a peer or this node) to the volume's members in configfs, and unlink() removes it.
  /// Both return true on success.
  virtual bool link(uint32_t node) = 0;
  virtual bool unlink(uint32_t node) = 0;
  /// Returns whether this machine is still recovering the journal of `node`.
  virtual bool is_recovering_node(uint32_t node) = 0;
  /// Returns false if the message cannot be sent now. Corosync accepts none during a membership change.
  virtual bool send(const Message& message) = 0;
  /// Asks the daemons on all nodes whether their node uses this volume. Each "not in use" reply must be
  /// passed to MembershipProtocol::on_not_in_use(), which must not be called for any other reason.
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
    Milliseconds rejoin{2000};  ///< how long a lost node may take to rejoin before it is fenced
    /// How long the first node that joins waits for absent nodes before it fences them.
    Milliseconds startup{20'000};
    /// How long to wait for the result of a fencing before one more node also tries to fence.
    Milliseconds fence_result{120'000};
  };
  MembershipProtocol(MembershipActions& actions, uint32_t self, const Timeouts& timeouts)
      : actions_(actions), own_node_number_(self), timeouts_(timeouts) {}

  /// Resets the state for a new connection to corosync. `linked` holds the links that are in configfs now,
  /// possibly from an earlier run. `session` is a random number other than 0.
  void start(const NodeSet& linked, const NodeSet& configured, uint64_t session_id);
  /// Updates the set of nodes in corosync's configuration.
  void set_configured_nodes(const NodeSet& configured) { configured_nodes_ = configured; }
  /// Handles a membership change of the corosync process group. `view` holds the nodes that are in the group
  /// now. The nodes in `left` have left cleanly, and those in `lost` have disappeared without leaving.
  void on_view_change(const NodeSet& view, const NodeSet& joined, const NodeSet& left, const NodeSet& lost,
                      Clock::time_point now);
  void on_message(uint32_t from, const Message& message, Clock::time_point now);
  void on_quorum_change(bool quorate, Clock::time_point now);
  void on_fence_result(uint32_t node, uint32_t request_id, bool success, Clock::time_point now);
  /// Handles the reply of `node` that it does not use this volume. The node would have to join the volume's
  /// group before it could start to use the volume.
  void on_not_in_use(uint32_t node, uint64_t query_id, Clock::time_point now);
  /// Sends queued messages, admits joining nodes and starts any fencing that is due. Must be called again
  /// within tick_interval().
  void tick(Clock::time_point now);
  Milliseconds tick_interval() const;

  const NodeSet& lost_nodes() const { return lost_nodes_; }
  /// Returns the linked nodes that are lost or have not announced their state. The link of such a node may
  /// date from before the node rebooted.
  NodeSet unconfirmed_links() const { return linked_nodes_ & (lost_nodes_ | ~announced_peers_); }
  bool is_member() const { return linked_nodes_.test(own_node_number_); }

 private:
  void announce_state();
  void mark_lost(size_t node, Clock::time_point now, Milliseconds timeout);
  void suspect_absent_nodes(Clock::time_point now);
  void query_suspected_nodes(Clock::time_point now);
  void remove_node(size_t node);
  void admit_pending_nodes();
  void try_to_join(Clock::time_point now);
  bool is_about_current_session(const Message& message) const;
  void fence_lost_nodes(Clock::time_point now);
  bool should_fence(size_t node, Clock::time_point now) const;
  void send(Message::Type type, size_t subject_node, uint32_t join_sequence, uint64_t session_id);
  void flush_send_queue();
  void discard_queued(Message::Type type, size_t subject_node);

  MembershipActions& actions_;
  const uint32_t own_node_number_;
  const Timeouts timeouts_;
  uint64_t own_session_id_ = 0;
  uint32_t own_join_sequence_ = 0;
  bool quorate_ = false;
  Clock::time_point quorate_since_{};
  uint64_t usage_query_id_ = 0;  ///< the id of the current UsageQuery; replies with another id are stale
  Clock::time_point next_usage_query_at_{};
  bool has_group_members_ = false;
  /// True once corosync has delivered this node's latest join request back to this node. Delivery is totally
  /// ordered, so all peers have then received the request, and no older message is in flight.
  bool join_request_delivered_ = false;
  NodeSet configured_nodes_;
  NodeSet known_inactive_;  ///< nodes known not to use the volume when last seen
  NodeSet group_members_;
  NodeSet linked_nodes_;
  NodeSet lost_nodes_;  ///< nodes that may use the volume and are not confirmed dead
  /// Lost nodes that were not seen to fail, but were found missing from the process group and have not joined
  /// it since.
  NodeSet suspected_nodes_;
  NodeSet fence_in_progress_;  ///< nodes that this node is fencing
  NodeSet link_pending_;       ///< nodes that wait to be added to the volume's members in configfs
  NodeSet ack_pending_;        ///< nodes waiting for this node's join_ack
  NodeSet announced_members_;  ///< peers whose last announcement was member_announce
  NodeSet
      announced_peers_;  ///< peers that have sent join_request or member_announce since they joined the group
  NodeSet join_acked_by_;  ///< peers that have acknowledged this node's latest join request
  std::array<uint64_t, kMaxNodes> peer_session_ids_{};
  std::array<uint32_t, kMaxNodes> peer_join_sequences_{};
  std::array<Clock::time_point, kMaxNodes> lost_at_{};
  std::array<Clock::time_point, kMaxNodes> next_fence_attempt_at_{};
  std::array<Clock::time_point, kMaxNodes> first_fence_attempt_at_{};
  std::array<uint32_t, kMaxNodes> fence_request_ids_{};
  std::array<uint32_t, kMaxNodes> fence_failures_{};  ///< failed attempts by any node since the loss
  uint32_t last_fence_request_id_ = 0;
  /// The messages that corosync has not accepted yet, in send order. Only the newest message of each type and
  /// subject node is kept. `possible_members` is filled in at send time, because receivers treat every node
  /// outside that set as inactive.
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
