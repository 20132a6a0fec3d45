// SPDX-License-Identifier: GPL-2.0-or-later
// Configures and queries o2cb, the cluster stack of OCFS2, on running nodes.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/once_cache.h"
#include "cluster/cluster.h"
#include "cluster/heartbeat_block.h"

namespace o2lab {

/// A set of node numbers.
using NodeSet = std::set<int>;
std::string text_of(const NodeSet& nodes);  ///< formats node numbers as "1 2 3", or "none"
NodeSet numbers_of(const std::vector<Node*>& nodes);
/// Parses the node numbers at the start of `text`, separated by blanks.
NodeSet parse_nodes(const std::string& text);
/// Parses a list of numbers that the cluster stack has printed, and returns the nodes that have them.
NodeSet parse_nodes(const std::string& text, const Topology& topology);

/// Waits until view(node) equals expected(node) for every node in `viewers`.
void wait_view(WaitHub& hub, const std::string& what, const std::vector<Node*>& viewers, Deadline deadline,
               const std::function<NodeSet(Node&)>& view,
               const std::function<NodeSet(const Node&)>& expected);

/// Operations of the o2cb stack on running nodes. Every wait fails at once when a node dies unexpectedly.
class O2cb {
 public:
  O2cb(Cluster& cluster, WaitHub& hub) : cluster_(cluster), hub_(hub) {}

  /// Loads the modules and sets up cluster, nodes and timeouts on these nodes, in parallel.
  void configure(const std::vector<Node*>& nodes);
  /// Configures o2cb on one node with a heartbeat dead threshold that differs from the topology's. The o2net
  /// handshake with the other nodes must then fail.
  void configure_with_threshold(Node& node, unsigned dead_threshold);
  void unconfigure(const std::vector<Node*>& nodes);
  /// Formats every volume from this node.
  void format(Node& node);
  /// Starts the heartbeat on all volumes and does not wait for the other nodes. In disk mode it runs
  /// ocfs2_hb_ctl -S. In user mode it creates a region with a link to every node, and the node's own link
  /// last.
  void start_heartbeat(Node& node);
  void start_heartbeat(Node& node, int volume);
  void stop_heartbeat(Node& node);
  void stop_heartbeat(Node& node, int volume);
  /// Starts heartbeat on all of these nodes and waits until each sees all others and is connected to them.
  void start_heartbeat_everywhere(const std::vector<Node*>& nodes);
  /// Waits until each of these nodes sees the heartbeat of all others and is connected to them.
  void wait_heartbeat_everywhere(const std::vector<Node*>& nodes);
  void mount(Node& node, int volume = 0, Duration limit = 120s);
  /// Starts a mount and does not wait for it.
  std::unique_ptr<RemoteProcess> begin_mount(Node& node, int volume = 0);
  void umount(Node& node, int volume = 0);
  /// Starts heartbeat on all nodes, then mounts all volumes on all of them: the quickest way to a working
  /// cluster.
  void mount_everywhere(const std::vector<Node*>& nodes);
  /// Mounts all volumes on these nodes, whose heartbeat must already be running.
  void mount_with_running_heartbeat(const std::vector<Node*>& nodes);
  /// The name of mount_with_running_heartbeat() in earlier releases.
  void mount_over_heartbeat(const std::vector<Node*>& nodes) { mount_with_running_heartbeat(nodes); }

  /// Returns the volume's UUID as 32 upper-case hex digits, which is also the name of its region and its DLM
  /// domain.
  std::string uuid(int volume = 0);
  /// Returns the location of the volume's heartbeat region, from the configfs of `node`. The result is
  /// cached.
  HeartbeatRegion heartbeat_region(Node& node, int volume = 0);
  /// Returns the cached region locations, by volume.
  std::map<int, HeartbeatRegion> known_regions() const { return heartbeat_regions_.computed_values(); }
  /// Fills the cache of region locations, for example from a checkpoint.
  void set_known_regions(const std::map<int, HeartbeatRegion>& regions);
  /// The name of set_known_regions() in earlier releases.
  void know_regions(const std::map<int, HeartbeatRegion>& regions) { set_known_regions(regions); }
  /// Returns the nodes that `node` sees heartbeating on any region (debugfs o2hb/livenodes).
  NodeSet live_nodes(Node& node);
  /// Returns the other nodes to which `node` has an o2net connection (debugfs o2net/connected_nodes).
  NodeSet connected_nodes(Node& node);
  /// Returns the members of the volume's DLM domain as `node` sees them (debugfs o2dlm/UUID/dlm_state). The
  /// set is empty if `node` has not joined.
  NodeSet domain_nodes(Node& node, int volume = 0) { return domain_map(node, "Domain Map", volume); }
  /// Returns any node map of dlm_state, such as "Exit Domain Map", "Live Map" or "Recovery Map".
  NodeSet domain_map(Node& node, const std::string& name, int volume = 0);

  /// Waits until each node in `viewers` sees exactly the nodes `expected` heartbeating.
  void wait_live(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline);
  void wait_connected(const std::vector<Node*>& viewers, const NodeSet& among, Deadline deadline);
  void wait_domain(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline,
                   int volume = 0);

 private:
  bool user_mode() const { return cluster_.topology().heartbeat_mode == HeartbeatMode::user; }
  void configure_node(Node& node, const Topology& topology);

  Cluster& cluster_;
  WaitHub& hub_;
  OnceCache<int, std::string> uuids_;
  OnceCache<int, HeartbeatRegion> heartbeat_regions_;
};

}  // namespace o2lab
