// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include "stack/corosync.h"

namespace o2lab {

/// Corosync and `o2member watch` (images/agent/o2member.8) on nodes that boot the stack image, without
/// Pacemaker. Fencing uses the lab's power switch (host_power.h), unless a case sets another command.
class MemberWatch {
 public:
  /// Timeouts of the watch. `lost` must exceed the time that corosync takes to notice the loss of quorum,
  /// `startup` the time to start the watches of the whole cluster.
  struct Patience {
    Duration lost = 5s;
    Duration startup = 120s;
    Duration stall = 0s;  ///< with a disk, connection or watch that hangs; 0: the default of the watch
  };
  /// Time for the power switch to fence a node, and for the message about it to arrive, on a busy host
  /// without KVM.
  static constexpr Duration kFencing = 30s;
  static constexpr Duration kTold = 30s;

  MemberWatch(Cluster& cluster, WaitHub& hub, const Patience& patience);
  MemberWatch(const MemberWatch&) = delete;
  MemberWatch& operator=(const MemberWatch&) = delete;
  /// Copies the logs of the running nodes to the folder with their console logs.
  ~MemberWatch();

  /// Time from a death to its confirmed fence, if the switch works, and to the removal of the node's links on
  /// all nodes. Part of corosync's token timeout may already have passed when the node dies.
  Duration fenced_earliest() const { return Corosync::kToken / 2 + patience_.lost; }
  Duration fenced_latest() const;
  Duration unlinked_latest() const { return fenced_latest() + kTold; }

  /// Sets the volumes that the watch of this node manages from its next start on; by default all of the
  /// cluster.
  void set_volumes(const Node& node, const std::vector<int>& volumes) { volumes_[node.number()] = volumes; }
  /// Sets the fencing command of all watches from their next start on, instead of the lab's switch. It gets
  /// the name of the node as its last argument and needs `takes` to succeed. Empty: the default of the watch.
  void set_fencing(std::string command, Duration takes);
  /// Delays the fencing command of this node's watch, from its next start on. The node's console shows the
  /// delay (kDelayed).
  void delay_fencing(const Node& node, std::chrono::seconds delay) { delays_[node.number()] = delay; }
  static constexpr const char* kDelayed = "o2lab: fencing is delayed";
  /// The command line options of `o2member watch` on this node.
  std::string options(const Node& node) const;
  /// Starts corosync on these nodes, and then the watch.
  void start(const std::vector<Node*>& nodes);
  /// Ends the watch in order on a node with nothing mounted: it leaves its volumes and announces that.
  void leave(Node& node);
  /// Kills the watch, as a crash would.
  void kill(Node& node);
  /// Starts the watch on a node that runs corosync but no watch.
  void start_again(Node& node);
  /// Waits until the watch on this node has reported `times` times that it watches `volumes` volumes, counted
  /// from its first start. It does so after each connection to corosync.
  void wait_watching(Node& node, int times, int volumes = 1);
  /// Waits until the log of the watch on this node contains `said` at least `times` times.
  void wait_said(Node& node, const std::string& said, int times, Duration limit);
  Corosync& corosync() { return corosync_; }

 private:
  Cluster& cluster_;
  WaitHub& hub_;
  const Patience patience_;
  Corosync corosync_;
  std::string fencing_ = "/usr/sbin/fence_o2lab off";
  Duration fencing_takes_ = kFencing;
  std::map<int, std::vector<int>> volumes_;
  std::map<int, std::chrono::seconds> delays_;
};

}  // namespace o2lab
