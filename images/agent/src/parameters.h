// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the environment that Pacemaker passes to the resource agent: parameters, meta attributes and clone
// notifications.
#pragma once

#include "host.h"

namespace o2member {

inline constexpr const char* kConfigfsClusterDir = "/sys/kernel/config/cluster";
inline constexpr int kO2netPort = 7777;
inline constexpr int kMaxCorosyncLinkNumber = 7;
inline constexpr int kMaxPort = 65535;
/// The default for how long a disk or o2net connection may hang before this node is fenced. It is longer than
/// storage and switches usually take to fail over.
inline constexpr int kDefaultStallSeconds = 120;

Environment read_process_environment();
/// Returns a meta attribute, which Pacemaker passes to agents as OCF_RESKEY_CRM_meta_NAME.
std::string meta_attribute(const Environment& environment, const std::string& name,
                           const std::string& fallback = "");
/// Returns the timeout that Pacemaker has set for the current action.
Milliseconds action_timeout(const Environment& environment, Milliseconds fallback);

/// The location of the cluster in configfs, and the network settings of o2net.
struct O2cbClusterOptions {
  std::string configfs = kConfigfsClusterDir;
  /// The o2cb cluster name. If empty, corosync's cluster name or the only cluster in configfs is used.
  std::string cluster;
  int link = 0;           ///< the corosync link whose addresses o2net uses
  int port = kO2netPort;  ///< o2net's TCP port, the same on all nodes
};

/// The resource parameters, from OCF_RESKEY_*. A numeric parameter is -1 if its value is invalid.
struct Parameters : O2cbClusterOptions {
  std::string device;
  std::string directory;  ///< the mount point, without a trailing slash
  std::string fstype = "ocfs2";
  std::string options;
  /// The seconds for which a disk or o2net connection may hang before this node is fenced. 0 disables the
  /// checks.
  int stall_timeout_seconds = kDefaultStallSeconds;
  bool force_unmount = false;  ///< Whether the stop action kills the processes that use the volume.

  static Parameters from(const Environment& environment);
  /// Throws Failure with Ocf::configured unless device, directory and configfs are absolute paths.
  void check_paths() const;
  /// Throws Failure with Ocf::configured for any setting that is invalid on every node, such as a file system
  /// other than ocfs2 or a clone without notify=true.
  void check(const Environment& environment) const;
};

/// The node lists that Pacemaker passes to the instances of a clone (OCF_RESKEY_CRM_meta_notify_*) with
/// notify, start and stop actions.
struct Notification {
  std::string type;       ///< "pre" or "post" in a notify action, else empty
  std::string operation;  ///< the action that the notification is about, such as "start" or "stop"
  /// True if the agent was not called by Pacemaker: the environment has no node lists, not even empty ones.
  bool is_manual_call = false;
  Names active_nodes;    ///< nodes where the resource was active before the transition
  Names starting_nodes;  ///< nodes where this transition starts the resource
  Names stopping_nodes;  ///< nodes where this transition stops the resource, including fenced nodes

  static Notification from(const Environment& environment);

  bool matches(const std::string& expected_type, const std::string& expected_operation) const {
    return type == expected_type && operation == expected_operation;
  }
  /// Returns the nodes that are members or are about to become members.
  Names expected_members() const;
  /// Returns the nodes that a post-stop notification lists as stopped, or no nodes for any other
  /// notification. A node that is merely missing from `active_nodes` may not have stopped: the notification
  /// after a fencing has no active list, and other notifications may arrive before a lost node is fenced.
  Names stopped_nodes() const { return matches("post", "stop") ? stopping_nodes : Names{}; }
};

}  // namespace o2member
