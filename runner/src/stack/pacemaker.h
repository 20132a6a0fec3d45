// SPDX-License-Identifier: GPL-2.0-or-later
// Configures, starts and queries Pacemaker on the nodes.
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
    bool unclean = false;  ///< Pacemaker has lost the node and will fence it
    bool pending = false;
  };
  std::string dc;  ///< the designated controller; empty if none is elected
  bool quorate = false;
  std::map<int, Member> nodes;
  /// The nodes on which each resource is started. The instances of a clone are listed under the cloned
  /// resource.
  std::map<std::string, NodeSet> started;
  std::vector<std::string> failures;  ///< each like "node2 volume_start_0: the agent's message"
};

/// Parses the output of `crm_mon --output-as=xml`. Throws ErrorKind::infra for any other text.
PacemakerView parse_crm_mon(const std::string& xml);

/// These functions return configuration files and scripts as text, so that they can be tested without a node.
namespace stack_config {
/// Returns a cluster information base (CIB) whose only resource is `fencing`.
std::string cib(const std::string& fencing);
/// Returns a fencing resource for nodes 1 to `nodes` that uses the lab's power switch (host_power.h).
/// `delays` optionally delays the fencing of single nodes, in the format of pcmk_delay_base
/// ("node1:60s;node2:0s").
std::string power_switch(int nodes, const std::string& delays = "");
/// Returns a fencing resource that writes poison pills to the sbd(8) disk `device`, through o2member's agent
/// fence_o2sbd.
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
/// Returns a clone of ocf:o2lab:o2member named `id`, whose instances are notified when another instance
/// starts or stops. It mounts `volume` on at most as many nodes as the volume has slots.
std::string membership_clone(const Topology& topology, const std::string& id, int volume = 0);
/// Returns a script that writes cib() and prepares Pacemaker's directories.
std::string pacemaker_files(const std::string& fencing);
/// Starts Pacemaker with socket IPC. The default, shared memory, clears up to 1.6 MB per connection, and
/// every command opens a connection.
inline constexpr const char* kStartPacemaker =
    "PCMK_ipc_type=socket PCMK_logfile=/var/log/pacemaker/pacemaker.log setsid pacemakerd </dev/null >/dev/null 2>&1 &";
/// Returns a script that adds a resource to a running cluster.
std::string add_resource(const std::string& xml);
}  // namespace stack_config

/// Corosync and Pacemaker on nodes that boot the stack image. Waits fail at once when a node dies
/// unexpectedly.
class Pacemaker {
 public:
  /// The timeouts that stack_config sets: for electing a controller (election-timeout), for fencing a node
  /// (stonith-timeout), and for the resource agent to handle a notification.
  static constexpr Duration kElectionTimeout = 120s;
  static constexpr Duration kElection = kElectionTimeout;  ///< name in earlier releases
  static constexpr Duration kFenceTimeout = 60s;
  static constexpr Duration kFencing = kFenceTimeout;  ///< name in earlier releases
  static constexpr Duration kNotifyTimeout = 180s;
  static constexpr Duration kNotify = kNotifyTimeout;  ///< name in earlier releases
  /// The timeout for all nodes to come online. Startup runs a chain of programs, each of which takes seconds
  /// on a busy host without KVM.
  static constexpr Duration kAllOnlineTimeout = 300s;
  static constexpr Duration kFormed = kAllOnlineTimeout;  ///< name in earlier releases
  /// The ID of the Pacemaker resource that mounts the volume; see mount_everywhere().
  static constexpr const char* kVolumeResource = "volume";
  static constexpr const char* kVolume = kVolumeResource;  ///< name in earlier releases
  /// The maximum times from a node's death to its confirmed fence, and to the removal of its membership links
  /// on all nodes.
  static Duration fenced_latest(int nodes) {
    return Corosync::detected_latest(nodes) + kElectionTimeout + kFenceTimeout;
  }
  static Duration unlinked_latest(int nodes) { return fenced_latest(nodes) + kNotifyTimeout; }

  /// `fencing` is the XML of a fencing resource from stack_config.
  Pacemaker(Cluster& cluster, WaitHub& hub, std::string fencing);

  /// Attaches to nodes that already run corosync and Pacemaker. The returned object has no fencing resource
  /// to use in start().
  static Pacemaker running_on(Cluster& cluster, WaitHub& hub);

  /// Starts corosync and Pacemaker on all nodes and waits until they are online. Saves the logs if that
  /// fails.
  void bring_up();
  /// Records that corosync and Pacemaker already run on all nodes, for example after restoring a checkpoint.
  void mark_as_started() { corosync_.mark_as_started(cluster_.nodes()); }
  void take_over() { mark_as_started(); }  ///< name in earlier releases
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
  /// and pacemaker-fenced on each node knows the fence devices.
  void wait_online(const NodeSet& expected, Duration limit);
  /// Calls wait_online() for all nodes of the cluster. Saves the logs if that fails.
  void wait_all_online();
  /// Waits until the resource runs on all nodes and Pacemaker is idle.
  void wait_started_everywhere(const std::string& resource);
  /// Waits until the resource runs on exactly these nodes.
  void wait_started(const std::string& resource, const NodeSet& expected, Duration limit);
  void wait_view(const std::string& what, Duration limit,
                 const std::function<PredicateResult(const PacemakerView&)>& seen);
  /// Copies the logs of the running nodes to the directory of the console logs.
  void keep_logs();

 private:
  Node& any_started_node() { return corosync_.any(); }
  void run_and_save_logs_on_error(const std::function<void()>& work);
  /// Ensures that the node's pacemaker-fenced knows the fence devices. On a busy host the daemon gives up
  /// connecting to the CIB manager after ten seconds and continues without devices (Pacemaker 2.1.5,
  /// setup_cib() in daemons/fenced/pacemaker-fenced.c). This function then kills it, and Pacemaker restarts
  /// it.
  void ensure_fencer_has_devices(Node& node);

  Cluster& cluster_;
  WaitHub& hub_;
  Corosync corosync_;
  const std::string fencing_resource_xml_;
};

}  // namespace o2lab
