// SPDX-License-Identifier: GPL-2.0-or-later
// Configures, starts and queries corosync on the nodes.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/cluster.h"
#include "stack/o2cb.h"

namespace o2lab {

namespace stack_config {
/// Returns corosync.conf(5) for nodes 1 to `nodes`, with the transport knet over the cluster Ethernet. With
/// two nodes it sets two_node, so that either node keeps quorum alone once both have been up.
std::string corosync(const Topology& topology, int nodes, Duration token);
/// Returns a script that writes /etc/corosync/corosync.conf and starts corosync.
std::string start_corosync(const Topology& topology, int nodes, Duration token);
/// Returns a shell command that writes `text` verbatim to `file`.
std::string write_file_command(const std::string& file, const std::string& text);
/// The name of write_file_command() in earlier releases.
inline std::string into(const std::string& file, const std::string& text) {
  return write_file_command(file, text);
}
}  // namespace stack_config

/// Corosync on nodes that boot the stack image. Pacemaker or `o2member watch` runs on top of it.
class Corosync {
 public:
  /// The token timeout. A node that is silent for this long is fenced, so the timeout must exceed the delays
  /// on a busy host.
  static constexpr Duration kTokenTimeout = 10s;
  static constexpr Duration kToken = kTokenTimeout;  ///< name in earlier releases
  /// The timeout for one corosync or Pacemaker command. Such a command takes seconds on a busy host without
  /// KVM.
  static constexpr Duration kCommandTimeout = 120s;
  static constexpr Duration kCommand = kCommandTimeout;  ///< name in earlier releases
  /// Returns the maximum time until the survivors have formed a membership without a dead node. That is the
  /// token timeout, which grows with the number of nodes (corosync.conf(5)), plus 1.2 times as much for
  /// consensus.
  static Duration detected_latest(int nodes, Duration token = kTokenTimeout) {
    return (token + 650ms * std::max(nodes - 2, 0)) * 11 / 5;
  }
  /// Returns the maximum time until all nodes that run corosync have formed one membership.
  static Duration formed_latest(int nodes, Duration token = kTokenTimeout) {
    return detected_latest(nodes, token) * 2 + 60s;
  }

  Corosync(Cluster& cluster, WaitHub& hub);

  /// Starts corosync on these nodes and waits until they have joined the nodes that already run it.
  void start(const std::vector<Node*>& nodes);
  /// Records that corosync already runs on these nodes, for example because they were restored from a
  /// checkpoint.
  void mark_as_started(const std::vector<Node*>& nodes);
  /// The name of mark_as_started() in earlier releases.
  void take_over(const std::vector<Node*>& nodes) { mark_as_started(nodes); }
  /// Shuts corosync down cleanly on the node.
  void stop(Node& node);
  /// Restarts corosync with its existing configuration on a node where it was killed. Does not wait for the
  /// membership.
  void start_again(Node& node);
  /// Waits until each of `viewers` has exactly the members `expected`.
  void wait_members(const std::vector<Node*>& viewers, const NodeSet& expected,
                    Duration token = kTokenTimeout);
  /// Returns the running nodes on which corosync has been started.
  std::vector<Node*> started() const;
  /// Returns the first running node on which corosync has been started. Throws ErrorKind::input if there is
  /// none.
  Node& any() const;
  /// Copies these files from all running nodes to the directory of the console logs, as NODE.FILE.
  void keep_logs(const std::vector<std::string>& files);

 private:
  NodeSet members_of(Node& node);

  Cluster& cluster_;
  WaitHub& hub_;
  NodeSet started_nodes_;
};

}  // namespace o2lab
