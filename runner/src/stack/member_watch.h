// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the membership daemon `o2member watch` on the nodes. "The watch" in this header means that daemon.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "stack/corosync.h"

namespace o2lab {

/// Runs corosync and `o2member watch` (images/agent/o2member.8), without Pacemaker, on nodes that boot the
/// stack image. Fencing uses the lab's power switch (host_power.h) unless the case sets another command.
class MemberWatch {
 public:
  /// The timeouts of `o2member watch`. `lost` (--patience) must exceed the time that corosync needs to notice
  /// a loss of quorum. `startup` (--startup-patience) must exceed the time needed to start the daemon on all
  /// nodes.
  struct Timeouts {
    Duration lost = 5s;
    Duration startup = 120s;
    Duration stall = 0s;  ///< limit for a hung disk, connection or daemon; 0: o2member's default
  };
  using Patience = Timeouts;  ///< name in earlier releases
  /// The time that the power switch needs to fence a node, on a busy host without KVM.
  static constexpr Duration kMaxFenceDuration = 30s;
  static constexpr Duration kFencing = kMaxFenceDuration;  ///< name in earlier releases
  /// The maximum time until all nodes have received the message that a node was fenced, on a busy host
  /// without KVM.
  static constexpr Duration kFenceAnnouncement = 30s;
  static constexpr Duration kTold = kFenceAnnouncement;  ///< name in earlier releases

  MemberWatch(Cluster& cluster, WaitHub& hub, const Timeouts& timeouts);
  MemberWatch(const MemberWatch&) = delete;
  MemberWatch& operator=(const MemberWatch&) = delete;
  /// Copies the logs of the running nodes to the directory of the console logs.
  ~MemberWatch();

  /// Bounds for the time from a node's death to its confirmed fence, given a working power switch, and to the
  /// removal of its membership links on all nodes. Part of corosync's token timeout may already have passed
  /// when the node dies.
  Duration fenced_earliest() const { return Corosync::kTokenTimeout / 2 + timeouts_.lost; }
  Duration fenced_latest() const;
  Duration unlinked_latest() const { return fenced_latest() + kFenceAnnouncement; }

  /// Sets the volumes that `o2member watch` on this node manages from its next start on. The default is all
  /// volumes.
  void set_volumes(const Node& node, const std::vector<int>& volumes) {
    volumes_by_node_[node.number()] = volumes;
  }
  /// Replaces the fence command that `o2member watch` uses on all nodes from its next start on. The command
  /// gets the node's name as its last argument and needs `duration` to succeed. An empty command selects
  /// o2member's default.
  void set_fencing(std::string command, Duration duration);
  /// Delays the fence command of `o2member watch` on this node, from the daemon's next start on. The delayed
  /// command prints kFenceDelayedMessage on the node's console.
  void delay_fencing(const Node& node, std::chrono::seconds delay) {
    fence_delays_by_node_[node.number()] = delay;
  }
  static constexpr const char* kFenceDelayedMessage = "o2lab: fencing is delayed";
  static constexpr const char* kDelayed = kFenceDelayedMessage;  ///< name in earlier releases
  /// Returns the command line options of `o2member watch` for this node.
  std::string options(const Node& node) const;
  /// Starts corosync on these nodes, and then `o2member watch`.
  void start(const std::vector<Node*>& nodes);
  /// Stops `o2member watch` cleanly on a node that has nothing mounted. The daemon leaves its volumes and
  /// announces that to its peers.
  void leave(Node& node);
  /// Kills `o2member watch` on the node, as a crash would.
  void kill(Node& node);
  /// Restarts `o2member watch` on a node where corosync still runs.
  void start_again(Node& node);
  /// Waits until `o2member watch` on this node has logged `times` times, since its first start, that it
  /// watches `volumes` volumes. The daemon logs that line after each connection to corosync.
  void wait_watching(Node& node, int times, int volumes = 1);
  /// Waits until the log of `o2member watch` on this node contains `text` at least `times` times.
  void wait_logged(Node& node, const std::string& text, int times, Duration limit);
  /// The name of wait_logged() in earlier releases.
  void wait_said(Node& node, const std::string& text, int times, Duration limit) {
    wait_logged(node, text, times, limit);
  }
  Corosync& corosync() { return corosync_; }

 private:
  Cluster& cluster_;
  WaitHub& hub_;
  const Timeouts timeouts_;
  Corosync corosync_;
  std::string fence_command_ = "/usr/sbin/fence_o2lab off";
  Duration fencing_duration_ = kMaxFenceDuration;
  std::map<int, std::vector<int>> volumes_by_node_;
  std::map<int, std::chrono::seconds> fence_delays_by_node_;
};

}  // namespace o2lab
