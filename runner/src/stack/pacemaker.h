// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include "stack/corosync.h"

namespace o2lab {

/// The state of the cluster as crm_mon(8) reports it.
struct PacemakerView {
  struct Member {
    bool online = false;
    bool standby = false;
    bool unclean = false;  ///< will be fenced
    bool pending = false;
  };
  std::string dc;  ///< empty: none elected
  bool quorate = false;
  std::map<int, Member> nodes;
  std::map<std::string, NodeSet>
      started;  ///< by resource; instances of a clone count under the name of the cloned resource
  std::vector<std::string> failures;  ///< "node2 volume_start_0: message of the agent"
};

/// Parses the output of `crm_mon --output-as=xml`; throws infra when it is something else.
PacemakerView parse_crm_mon(const std::string& xml);

/// The configuration files of the stack as text, so that they can be tested without a node.
namespace stack_config {
/// A cluster information base (CIB) with this fencing resource and no other.
std::string cib(const std::string& fencing);
/// A fencing resource for nodes 1 to `nodes` that uses the lab's power switch (host_power.h). `delays`: how
/// long to wait before a node is switched, in the format of pcmk_delay_base ("node1:60s;node2:0s"); empty:
/// none.
std::string power_switch(int nodes, const std::string& delays = "");
/// A fencing resource that uses messages on the disk of sbd(8), with the agent that is part of o2member.
std::string poison_pills(int nodes, const std::string& device);
/// An OCF resource that runs on every node.
struct Clone {
  struct Operation {
    std::string name;
    Duration interval, timeout;
  };
  std::string id, provider, type;
  std::map<std::string, std::string> meta{}, parameters{};
  std::vector<Operation> operations;
};
std::string xml_of(const Clone& clone);
/// A clone of ocf:o2lab:o2member named `id`, whose instances are notified when another one starts or stops.
/// It mounts volume `volume` on its mount point, on as many nodes as the volume has slots.
std::string membership_clone(const Topology& topology, const std::string& id, int volume = 0);
/// A script that writes cib() and prepares the directories of Pacemaker.
std::string pacemaker_files(const std::string& fencing);
/// With sockets: with shared memory, the default, each connection clears up to 1.6 MB, and every command
/// opens one.
inline constexpr const char* kStartPacemaker =
    "PCMK_ipc_type=socket PCMK_logfile=/var/log/pacemaker/pacemaker.log setsid pacemakerd </dev/null >/dev/null 2>&1 &";
/// A script that adds a resource to a running cluster.
std::string add_resource(const std::string& xml);
}  // namespace stack_config

/// Corosync and Pacemaker on nodes that boot the stack image. Waits fail at once when a node dies
/// unexpectedly.
class Pacemaker {
 public:
  /// Time limits that stack_config sets: for Pacemaker to elect a controller (property election-timeout) and
  /// to have a node fenced (stonith-timeout), and for the agent to handle a notification.
  static constexpr Duration kElection = 120s;
  static constexpr Duration kFencing = 60s;
  static constexpr Duration kNotify = 180s;
  /// Time limit until all nodes are online. That takes a chain of programs, each of which needs seconds on a
  /// busy host without KVM.
  static constexpr Duration kFormed = 300s;
  /// The resource that mount_everywhere() adds.
  static constexpr const char* kVolume = "volume";
  /// Longest time from a death to its confirmed fence, and to the removal of the node's links on all nodes.
  static Duration fenced_latest(int nodes) { return Corosync::detected_latest(nodes) + kElection + kFencing; }
  static Duration unlinked_latest(int nodes) { return fenced_latest(nodes) + kNotify; }

  /// `fencing`: a fencing resource from stack_config.
  Pacemaker(Cluster& cluster, WaitHub& hub, std::string fencing);

  /// Attaches to nodes that already run corosync and Pacemaker. It has no fencing resource for start().
  static Pacemaker running_on(Cluster& cluster, WaitHub& hub);

  /// Starts both on all nodes and waits until they are online. Saves the logs when that fails.
  void bring_up();
  /// For nodes that all run both already, from a checkpoint.
  void take_over() { corosync_.take_over(cluster_.nodes()); }
  /// Starts corosync on these nodes, waits until they are members together with those that already run it,
  /// and starts Pacemaker.
  void start(const std::vector<Node*>& nodes);
  /// Stops Pacemaker, which stops its resources on the node, and then corosync.
  void stop(Node& node);
  /// Adds a resource to the cluster.
  void add_resource(const std::string& xml);
  /// Adds a clone that mounts the first volume, and waits until it runs on all nodes and Pacemaker is idle.
  void mount_everywhere();
  void set_property(const std::string& name, const std::string& value);
  void standby(Node& node, bool on);
  /// Clears the failures of the resource on the node, so that Pacemaker tries it there again.
  void cleanup_resource(Node& node, const std::string& resource);
  /// The name of cleanup_resource() in earlier releases.
  void forgive(Node& node, const std::string& resource) { cleanup_resource(node, resource); }

  PacemakerView view();
  /// Waits until exactly these nodes are online, one is elected controller, no node is pending or unclean,
  /// and the fencer of each node knows the devices.
  void wait_online(const NodeSet& expected, Duration limit);
  /// The same for all nodes of the cluster. Saves the logs when that fails.
  void wait_all_online();
  /// Waits until the resource runs on all nodes and Pacemaker is idle.
  void wait_started_everywhere(const std::string& resource);
  /// Waits until the resource runs on exactly these nodes.
  void wait_started(const std::string& resource, const NodeSet& expected, Duration limit);
  void wait_view(const std::string& what, Duration limit,
                 const std::function<Seen(const PacemakerView&)>& seen);
  /// Copies the logs of the running nodes to the folder with their console logs.
  void keep_logs();

 private:
  Node& any() { return corosync_.any(); }
  void keeping_logs_on_error(const std::function<void()>& work);
  /// Makes sure that the fencer of a node knows the devices. On a busy host it gives up on the CIB manager
  /// within ten seconds and goes on without a device (Pacemaker 2.1.5, setup_cib() in
  /// daemons/fenced/pacemaker-fenced.c). Pacemaker restarts it after it is killed.
  void connect_fencer(Node& node);

  Cluster& cluster_;
  WaitHub& hub_;
  Corosync corosync_;
  const std::string fencing_;
};

}  // namespace o2lab
