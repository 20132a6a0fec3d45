// SPDX-License-Identifier: GPL-2.0-or-later
// The daemon `o2member watch`, which manages volume membership with corosync and without Pacemaker. It
// connects the protocol in membership.h to corosync, configfs and the fence command.
#pragma once

#include "job_runner.h"
#include "node_source.h"
#include "parameters.h"
#include "process_group.h"
#include "region.h"

namespace o2member {

inline constexpr Milliseconds kFenceTimeout{120'000};

/// Runs the fence command on behalf of all volumes of a watch. One successful command confirms the fencing
/// for every volume that lost the node before the command started. Allocates no memory after construction.
class FenceRunner {
 public:
  struct Result {
    uint32_t node;
    Clock::time_point started_at;  ///< when the command was started
    bool success;
  };

  /// /bin/sh runs `command` with the node's name as its last argument. Exit status 0 confirms that the node
  /// is dead. A command that exceeds `timeout` is killed and counts as failed. Throws Failure.
  explicit FenceRunner(const std::string& command, Milliseconds timeout = kFenceTimeout)
      : runner_(shell_command(command), timeout) {}

  int descriptor() const { return runner_.descriptor(); }
  /// Starts the command, unless one that started at or after `lost_at` is still running for this node. The
  /// result of an older command is then discarded. Returns false if the command cannot be started.
  bool request(uint32_t node, const char* name, Clock::time_point lost_at, Clock::time_point now);
  /// Fetches the result of a finished command. Returns false if there is none.
  bool next_result(Result& result);

 private:
  JobRunner runner_;
  uint32_t last_request_id_ = 0;
  /// the newest command for each node; 0 if none runs
  std::array<uint32_t, kMaxNodes> running_request_ids_{};
  std::array<Clock::time_point, kMaxNodes> started_at_{};
};

/// The fence requests for which one volume awaits a result from the FenceRunner.
class PendingFences {
 public:
  /// Records the protocol's request to fence `node`, which it lost at `lost_at`.
  void add(uint32_t node, uint32_t request_id, Clock::time_point lost_at);
  void cancel(uint32_t node) { waiting_.reset(node); }
  /// Passes a result to the protocol if a request for that node is pending. A command that started before the
  /// node was lost confirms nothing. It is reported as failed, so that the protocol retries.
  void deliver(const FenceRunner::Result& result, MembershipProtocol& protocol, Clock::time_point now);

 private:
  NodeSet waiting_;
  std::array<uint32_t, kMaxNodes> request_ids_{};
  std::array<Clock::time_point, kMaxNodes> lost_at_{};
};

/// Returns all nodes in corosync's configuration, including any that configfs lacks, since such a node may
/// still use the volume. Throws Failure if an id is too large for OCFS2 or this machine is not in the list.
NodeSet configured_node_set(const ClusterNodes& nodes);

/// Runs the membership protocol for one volume, with its links in configfs and its corosync process group.
class VolumeWatch : public MembershipActions, public ProcessGroup {
 public:
  /// Returns whether any volume has a link that may belong to an earlier incarnation of `node`.
  using HasUnconfirmedLink = std::function<bool(uint32_t node)>;
  VolumeWatch(Host& host, FenceRunner& fences, WatchGroup& watch_group, const ClusterTree& tree,
              const std::string& uuid, const MembershipProtocol::Timeouts& timeouts,
              HasUnconfirmedLink has_unconfirmed_link = {});

  const std::string& uuid() const { return region_.uuid(); }
  MembershipProtocol& protocol() { return protocol_; }

  /// Starts the protocol from the current links in configfs and joins the volume's group. `nodes` is
  /// corosync's configuration. Throws Failure.
  void connect(uint64_t session, const ClusterNodes& nodes);
  /// Returns whether a node that load_node_names() did not find in configfs has requested to join.
  bool has_unknown_node() const { return has_unknown_node_; }
  /// Precomputes node names and link paths, so that removing a link allocates no memory. Throws Failure.
  void load_node_names(const ClusterNodes& nodes);
  /// Removes all links and leaves the process group. Logs the reason and returns false if that fails, as it
  /// does while the volume is in use.
  bool leave();

  /// Receives every fence result, regardless of which volume requested the fencing.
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
  std::array<std::string, kMaxNodes> names_;        ///< node names in configfs, by number
  std::array<std::string, kMaxNodes> fence_names_;  ///< names for the fence command, of all configured nodes
  std::array<std::string, kMaxNodes> paths_;        ///< link paths, by node number
  bool has_unknown_node_ = false;
  int last_error_ = 0;
  bool recovery_error_logged_ = false;  ///< in_recovery() is failing, and the error has been logged
};

struct WatchOptions : SyncOptions {
  std::vector<std::string> volumes;     ///< device paths, or UUIDs of 32 hexadecimal digits
  std::string fence;                    ///< the fence command
  Milliseconds fence_timeout{120'000};  ///< for one run of the fence command
  MembershipProtocol::Timeouts timeouts;
  bool rejoin_timeout_given = false;
  bool uses_sbd = false;  ///< `fence` uses `o2member sbd`
  /// for disks, connections (see Health) and the watch itself
  Milliseconds stall_timeout{kDefaultStallSeconds * 1000};

  /// Returns the timeouts for a given corosync token timeout. By default the rejoin timeout is at least the
  /// token timeout, because a restarted corosync needs part of that time to rejoin.
  MembershipProtocol::Timeouts effective_timeouts(Milliseconds token) const {
    return {.rejoin = rejoin_timeout_given ? timeouts.rejoin : std::max(timeouts.rejoin, token),
            .startup = timeouts.startup,
            .fence_result = fence_timeout};
  }
};

/// Runs the daemon until SIGTERM, then leaves the volumes that are no longer mounted. Returns the exit code.
int watch(const WatchOptions& options);

}  // namespace o2member
