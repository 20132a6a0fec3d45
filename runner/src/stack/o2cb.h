// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/once_cache.h"
#include "cluster/cluster.h"
#include "cluster/heartbeat_block.h"

namespace o2lab {

/// Node numbers as a kernel lists them.
using NodeSet = std::set<int>;
std::string text_of(const NodeSet& nodes);  ///< "1 2 3", "none"
NodeSet numbers_of(const std::vector<Node*>& nodes);
/// Parses the node numbers at the start of `text`, separated by blanks.
NodeSet parse_nodes(const std::string& text);

/// Waits until `view` of each of `viewers` is what `expected` says for it.
void wait_view(WaitHub& hub, const std::string& what, const std::vector<Node*>& viewers, Deadline deadline,
               const std::function<NodeSet(Node&)>& view,
               const std::function<NodeSet(const Node&)>& expected);

/// Operations of the o2cb stack on running nodes. Every wait fails at once when a node dies unexpectedly.
class O2cb {
 public:
  O2cb(Cluster& cluster, WaitHub& hub) : cluster_(cluster), hub_(hub) {}

  /// Loads the modules and sets up cluster, nodes and timeouts on these nodes, in parallel.
  void configure(const std::vector<Node*>& nodes);
  /// The same with another dead threshold on one node, which the o2net handshake must refuse.
  void configure_with_threshold(Node& node, unsigned dead_threshold);
  void unconfigure(const std::vector<Node*>& nodes);
  /// Formats every volume, from this node.
  void format(Node& node);
  /// Starts heartbeat on all volumes and does not wait for the other nodes. Uses ocfs2_hb_ctl -S, or in user
  /// mode a region with a link to every node of the cluster, its own last.
  void start_heartbeat(Node& node);
  void start_heartbeat(Node& node, int volume);
  void stop_heartbeat(Node& node);
  void stop_heartbeat(Node& node, int volume);
  /// Starts heartbeat on all of these nodes and waits until each sees all others and is connected to them.
  void start_heartbeat_everywhere(const std::vector<Node*>& nodes);
  /// The second half of start_heartbeat_everywhere().
  void wait_heartbeat_everywhere(const std::vector<Node*>& nodes);
  void mount(Node& node, int volume = 0, Duration limit = 120s);
  /// Starts a mount and does not wait for it.
  std::unique_ptr<RemoteProcess> begin_mount(Node& node, int volume = 0);
  void umount(Node& node, int volume = 0);
  /// Starts heartbeat on all nodes, then mounts all volumes on all of them: the quickest way to a working
  /// cluster.
  void mount_everywhere(const std::vector<Node*>& nodes);
  /// The second half of mount_everywhere(), when heartbeat already runs.
  void mount_over_heartbeat(const std::vector<Node*>& nodes);

  /// UUID of the volume, as in the names of its region and domain: 32 upper-case hex digits.
  std::string uuid(int volume = 0);
  /// Position of the volume's heartbeat region, from configfs of `node` (start_block, block_bytes, blocks).
  /// Read only once.
  HeartbeatRegion heartbeat_region(Node& node, int volume = 0);
  /// The regions read so far, by volume.
  std::map<int, HeartbeatRegion> known_regions() const { return regions_.known(); }
  /// Sets regions that are already known, so that they need not be read.
  void know_regions(const std::map<int, HeartbeatRegion>& regions);
  /// Nodes that `node` sees heartbeat on any region (debugfs o2hb/livenodes).
  NodeSet live_nodes(Node& node);
  /// Nodes that `node` has an o2net connection to (debugfs o2net/connected_nodes); itself is not among them.
  NodeSet connected_nodes(Node& node);
  /// Members of the volume's DLM domain as `node` sees them (debugfs o2dlm/UUID/dlm_state); empty when not
  /// joined.
  NodeSet domain_nodes(Node& node, int volume = 0) { return domain_map(node, "Domain Map", volume); }
  /// The same for another map of dlm_state: "Exit Domain Map", "Live Map", "Recovery Map".
  NodeSet domain_map(Node& node, const std::string& name, int volume = 0);

  /// Waits until each of `viewers` sees exactly `expected`.
  void wait_live(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline);
  void wait_connected(const std::vector<Node*>& viewers, const NodeSet& among, Deadline deadline);
  void wait_domain(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline,
                   int volume = 0);

 private:
  bool user_mode() const { return cluster_.topology().heartbeat_mode == HeartbeatMode::user; }
  void configure_one(Node& node, const Topology& topology);

  Cluster& cluster_;
  WaitHub& hub_;
  OnceCache<int, std::string> uuids_;
  OnceCache<int, HeartbeatRegion> regions_;
};

}  // namespace o2lab
