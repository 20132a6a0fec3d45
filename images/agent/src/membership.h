// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <array>
#include <bit>
#include <bitset>
#include <cstdint>
#include <cstring>

#include "host.h"

namespace o2member {

/// Nodes by number, which is their id in corosync and their num in configfs.
inline constexpr size_t kMaxNodes = 255;
using NodeSet = std::bitset<kMaxNodes>;

/// What the watches of one volume tell each other, in one order for all (corosync's cpg).
struct Message {
  enum class Type : uint8_t {
    join_request = 1,  ///< the sender has no link of its own here: it uses the volume no more, or not yet
    member_announce =
        2,  ///< the sender has one, and knows no end of `members`: who is not among them needs no fencing
    join_ack = 3,         ///< the sender has linked `subject`, as its hello number `sequence` asked for
    fence_succeeded = 4,  ///< `subject` is proven dead
    fence_failed = 5,     ///< the sender's fencing of `subject` has failed
  };
  Type type = Type::join_request;
  uint32_t subject = 0;
  uint32_t sequence = 0;
  uint64_t session =
      0;  ///< one run of the sender's watch; with linked and fenced of the subject's, 0 if nobody knows it
  NodeSet possible_members;

  static constexpr size_t kSize = 4 + 1 + 4 + 4 + 8 + 32;
  using Bytes = std::array<uint8_t, kSize>;
  Bytes encode() const;
  /// False for what is no such message.
  static bool decode(const void* data, size_t size, Message& message);
};

/// What the core can do; the calls come from its inputs and do not call back.
class MembershipActions {
 public:
  virtual ~MembershipActions() = default;
  /// Membership in the kernel, of others and of this node; true when it is as asked for afterwards.
  virtual bool link(uint32_t node) = 0;
  virtual bool unlink(uint32_t node) = 0;
  /// Whether its journal is still being recovered here.
  virtual bool in_recovery(uint32_t node) = 0;
  /// False where it cannot be sent at the moment: corosync takes nothing while it changes the membership.
  virtual bool send(const Message& message) = 0;
  /// Asks all watches whether they keep this volume; WatchCore::not_kept_by() gets the answer of each that
  /// does not, with this number, and is called by no other way.
  virtual void send_usage_query(uint64_t query_id) = 0;
  /// Asks for fencing of a node that is missed since then; WatchCore::fence_ended() gets the answer, with
  /// this ticket. False where it cannot be asked for: then there is no answer, and it is tried again.
  virtual bool fence(uint32_t node, uint32_t request_id, Clock::time_point lost_at) = 0;
};

/// Membership of one volume as this node sees it, without a cluster manager beyond corosync. Its rules:
/// - a node comes in by hello: all who are there link it and say so; it links them; then it links itself;
/// - who leaves by cpg_leave has unmounted and taken its own link away: it is unlinked at once;
/// - who vanishes stays linked until its fencing is confirmed, to all, by one message; only a quorate group
///   asks for fencing, and the lowest of those who are in asks, with one more after every third failure or
///   overdue answer;
/// - a hello from a node that is linked proves that its former life is over: with the volume in use its own
///   link would be there, and taking that away fences;
/// - whoever comes in where nobody is in has nobody to vouch for the configured nodes that are not there:
///   they may be cut off and use the volume, and are fenced first, but for those whose watch answers that it
///   does not keep this volume;
/// - nobody comes in while a lost node is not resolved, or while its own recovery is under way.
/// After it is made nothing here allocates memory.
class MembershipProtocol {
 public:
  /// How long a node that has vanished may take to come back before it is fenced.
  struct Timeouts {
    Milliseconds rejoin{2000};
    Milliseconds startup{20'000};        ///< of one that was not there when the first came
    Milliseconds fence_result{120'000};  ///< with a watch that should fence and says nothing
  };
  MembershipProtocol(MembershipActions& actions, uint32_t self, const Timeouts& timeouts)
      : actions_(actions), self_(self), timeouts_(timeouts) {}

  /// Begins anew with corosync: `linked` is what configfs has now, from an earlier run or none; `configured`
  /// is who there can be; `session` is a random number that is not 0.
  void start(const NodeSet& linked, const NodeSet& configured, uint64_t session);
  /// Who is configured has changed, or is known only now.
  void configure(const NodeSet& configured) { configured_ = configured; }
  /// The group has changed. `left` have said good-bye, `lost` have not.
  void on_view_change(const NodeSet& view, const NodeSet& joined, const NodeSet& left, const NodeSet& lost,
                      Clock::time_point now);
  void on_message(uint32_t from, const Message& message, Clock::time_point now);
  void on_quorum_change(bool quorate, Clock::time_point now);
  void on_fence_result(uint32_t node, uint32_t request_id, bool success, Clock::time_point now);
  /// The watch of `node` keeps other volumes, and its machine does not use this one, as it has answered to
  /// `inquiry`. Before it could, it would have to join the group.
  void on_not_in_use(uint32_t node, uint64_t query_id, Clock::time_point now);
  /// Does what has become due. To be called again within next_look().
  void tick(Clock::time_point now);
  Milliseconds tick_interval() const;

  const NodeSet& lost() const { return lost_; }
  /// Linked, and not heard of since it vanished or this watch began.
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
  uint64_t query_id_ = 0;  ///< what an answer must name to be of now
  Clock::time_point next_query_at_{};
  bool has_view_ = false;
  bool join_request_delivered_ =
      false;  ///< the own hello has come back: everybody has it, and nothing older is under way
  NodeSet configured_;
  NodeSet known_inactive_;  ///< known not to use the volume when last seen
  NodeSet view_;
  NodeSet linked_;
  NodeSet lost_;       ///< vanished, and not known to be dead
  NodeSet suspected_;  ///< of these, absent when they were looked for, and not seen in the group since
  NodeSet fence_in_progress_;  ///< asked for
  NodeSet link_pending_;       ///< to be linked
  NodeSet ack_pending_;        ///< wait for a `linked`
  NodeSet members_;            ///< have their own link, as they say
  NodeSet announced_;          ///< have said hello or here since they joined
  NodeSet acked_by_;           ///< have linked this node
  std::array<uint64_t, kMaxNodes> sessions_{};
  std::array<uint32_t, kMaxNodes> sequences_{};
  std::array<Clock::time_point, kMaxNodes> lost_at_{};
  std::array<Clock::time_point, kMaxNodes> fence_at_{};
  std::array<Clock::time_point, kMaxNodes> first_fence_at_{};
  std::array<uint32_t, kMaxNodes> request_ids_{};
  std::array<uint32_t, kMaxNodes> fence_failures_{};  ///< of its fencing since it was lost, by whomever
  uint32_t last_request_id_ = 0;
  /// What could not be sent yet, in order; of a kind and subject only the newest. Their members are filled in
  /// as they are sent: who is not among them counts as known to be gone.
  std::array<Message, 2 + 3 * kMaxNodes> send_queue_{};
  size_t send_queue_size_ = 0;
};

namespace wire {

static_assert(std::endian::native == std::endian::little, "the order of bytes in messages");

/// One value after another, without gaps; both return where the next is.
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
