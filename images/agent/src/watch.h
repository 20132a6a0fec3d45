// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "job_runner.h"
#include "node_source.h"
#include "parameters.h"
#include "process_group.h"
#include "region.h"

namespace o2member {

inline constexpr Milliseconds kFenceTimeout{120'000};

/// The fencing command for all volumes of a watch. One for a node is enough: its success is the proof for
/// each volume that had missed the node before the command began. After it is made nothing here allocates
/// memory.
class FenceRunner {
 public:
  struct Result {
    uint32_t node;
    Clock::time_point started_at;  ///< the command
    bool success;
  };

  /// `command` is run by /bin/sh with the node's name as its last argument, and its exit status 0 is the
  /// proof that the node is dead. One that runs longer than `limit` is killed and has failed. Throws Failure.
  explicit FenceRunner(const std::string& command, Milliseconds timeout = kFenceTimeout)
      : runner_(shell_command(command), timeout) {}

  int descriptor() const { return runner_.descriptor(); }
  /// Runs the command, unless one runs for this node that began since it was missed; what an earlier one
  /// brings is told to nobody then. False when it cannot be run.
  bool request(uint32_t node, const char* name, Clock::time_point lost_at, Clock::time_point now);
  /// False when there is none.
  bool next_result(Result& result);

 private:
  JobRunner runner_;
  uint32_t last_request_id_ = 0;
  std::array<uint32_t, kMaxNodes> running_request_ids_{};  ///< the newest command of each node, 0: none
  std::array<Clock::time_point, kMaxNodes> started_at_{};
};

/// What one volume waits for of them.
class PendingFences {
 public:
  /// The core wants `node` fenced, which it has missed since then.
  void add(uint32_t node, uint32_t request_id, Clock::time_point lost_at);
  void cancel(uint32_t node) { waiting_.reset(node); }
  /// Gives the core its answer, if it waits for one of this node. A command that began before the node was
  /// missed proves nothing: it counts as failed, and is asked for again.
  void deliver(const FenceRunner::Result& result, MembershipProtocol& protocol, Clock::time_point now);

 private:
  NodeSet waiting_;
  std::array<uint32_t, kMaxNodes> request_ids_{};
  std::array<Clock::time_point, kMaxNodes> lost_at_{};
};

/// Who is configured, whether configfs has them or not: one of them that is not made there may use the volume
/// all the same. Throws Failure where the list cannot be right: a number that OCFS2 does not have, or this
/// machine not in it.
NodeSet configured_node_set(const ClusterNodes& nodes);

/// One volume under watch: its links in configfs and its process group in corosync.
class VolumeWatch : public MembershipActions, public ProcessGroup {
 public:
  /// Whether any volume has a link that may be of an earlier life of this node.
  using HasUnconfirmedLink = std::function<bool(uint32_t node)>;
  VolumeWatch(Host& host, FenceRunner& fences, WatchGroup& watch_group, const ClusterTree& tree,
              const std::string& uuid, const MembershipProtocol::Timeouts& timeouts,
              HasUnconfirmedLink has_unconfirmed_link = {});

  const std::string& uuid() const { return region_.uuid(); }
  MembershipProtocol& protocol() { return protocol_; }

  /// Joins the volume's group with what configfs has now; `nodes` is who is configured in corosync. Throws
  /// Failure.
  void connect(uint64_t session, const ClusterNodes& nodes);
  /// Whether a node has asked to come in that was not configured when this last looked.
  bool has_unknown_node() const { return has_unknown_node_; }
  /// Makes everything that the removal of a link needs, so that it allocates nothing. Throws Failure.
  void load_node_names(const ClusterNodes& nodes);
  /// Takes the membership back and says good-bye; false, and said why, while the volume is in use.
  bool leave();

  /// A fencing has ended, whoever of the volumes asked for it.
  void on_fence_result(const FenceRunner::Result& result) {
    pending_fences_.deliver(result, protocol_, host_.now());
  }

  bool link(uint32_t node) override;
  bool unlink(uint32_t node) override;
  bool in_recovery(uint32_t node) override;
  void send_usage_query(uint64_t query_id) override;
  bool send(const Message& message) override;
  bool fence(uint32_t node, uint32_t request_id, Clock::time_point lost_at) override;

 private:
  uint32_t own_number() const { return static_cast<uint32_t>(tree_.nodes().at(tree_.local_node())); }
  NodeSet read_links();
  void on_message(uint32_t from, const void* data, size_t size) override;
  void on_view_change(const NodeSet& view, const NodeSet& joined, const NodeSet& left,
                      const NodeSet& lost) override;

  Host& host_;
  FenceRunner& fences_;
  WatchGroup& watch_group_;
  ClusterTree tree_;
  Region region_;
  MembershipProtocol protocol_;
  const HasUnconfirmedLink has_unconfirmed_link_;
  PendingFences pending_fences_;
  NodeSet configured_;
  std::array<std::string, kMaxNodes> names_;        ///< of those that configfs has
  std::array<std::string, kMaxNodes> fence_names_;  ///< of all
  std::array<std::string, kMaxNodes> paths_;        ///< of the links
  bool has_unknown_node_ = false;
  int last_error_ = 0;
  bool recovery_error_logged_ = false;  ///< it cannot tell whether a recovery is under way, and has said so
};

struct WatchOptions : SyncOptions {
  std::vector<std::string> volumes;  ///< or UUIDs of 32 hexadecimal digits, of the volumes to keep members of
  std::string fence;                 ///< command that proves a node dead
  Milliseconds fence_timeout{120'000};  ///< of one run of it
  MembershipProtocol::Timeouts timeouts;
  bool rejoin_timeout_given = false;
  bool uses_sbd = false;  ///< `fence` uses `o2member sbd`
  Milliseconds stall_timeout{kDefaultStallSeconds *
                             1000};  ///< of disks, connections (Health) and the watch itself

  /// Where corosync's token timeout is this: a corosync that is restarted needs a part of it to join.
  MembershipProtocol::Timeouts effective_timeouts(Milliseconds token) const {
    return {.rejoin = rejoin_timeout_given ? timeouts.rejoin : std::max(timeouts.rejoin, token),
            .startup = timeouts.startup,
            .fence_result = fence_timeout};
  }
};

/// Keeps the membership of volumes with corosync alone, until SIGTERM; then leaves those that are not mounted
/// any more. Returns the exit code.
int watch(const WatchOptions& options);

}  // namespace o2member
