// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/cluster.h"
#include "stack/o2cb.h"

namespace o2lab {

namespace stack_config {
/// corosync.conf(5) for nodes 1 to `nodes` over the cluster Ethernet: knet, encrypted, no multicast. With two
/// nodes, each keeps quorum without the other once both have been there (two_node).
std::string corosync(const Topology& topology, int nodes, Duration token);
/// A script that writes that file and starts corosync.
std::string start_corosync(const Topology& topology, int nodes, Duration token);
/// A shell command that writes `text` to `file` unchanged.
std::string into(const std::string& file, const std::string& text);
}  // namespace stack_config

/// Corosync on nodes that boot the stack image. Pacemaker or `o2member watch` runs on top of it.
class Corosync {
 public:
  /// Its token timeout. A node that does not answer for that long is fenced, so it must exceed the delays of
  /// a busy host.
  static constexpr Duration kToken = 10s;
  /// Time limit for one command of the stack, which takes seconds on a busy host without KVM.
  static constexpr Duration kCommand = 120s;
  /// Longest time until the survivors have a membership without the dead node: the token timeout, which grows
  /// with the number of nodes (corosync.conf(5)), and 1.2 times that for consensus.
  static Duration detected_latest(int nodes, Duration token = kToken) {
    return (token + 650ms * std::max(nodes - 2, 0)) * 11 / 5;
  }
  /// Longest time until nodes that run corosync form one membership.
  static Duration formed_latest(int nodes, Duration token = kToken) {
    return detected_latest(nodes, token) * 2 + 60s;
  }

  Corosync(Cluster& cluster, WaitHub& hub);

  /// Starts it on these nodes and waits until they are members together with those that already run it.
  void start(const std::vector<Node*>& nodes);
  /// For nodes that already run it, from a checkpoint.
  void take_over(const std::vector<Node*>& nodes);
  /// Shuts it down in order.
  void stop(Node& node);
  /// Starts it again on a node where it was killed, with the same configuration. Does not wait for the
  /// membership.
  void start_again(Node& node);
  /// Waits until each of `viewers` has exactly the members `expected`.
  void wait_members(const std::vector<Node*>& viewers, const NodeSet& expected, Duration token = kToken);
  /// Running nodes that it has been started on.
  std::vector<Node*> started() const;
  /// The first of started(); throws input when there is none.
  Node& any() const;
  /// Copies these files from all running nodes to the folder with their console logs, as NODE.FILE.
  void keep_logs(const std::vector<std::string>& files);

 private:
  NodeSet members_of(Node& node);

  Cluster& cluster_;
  WaitHub& hub_;
  NodeSet started_;
};

}  // namespace o2lab
