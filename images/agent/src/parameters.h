// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the environment that Pacemaker passes to the resource agent: parameters, meta attributes and clone
// notifications.
#pragma once

#include "host.h"

namespace o2member {

inline constexpr const char* kConfigfs = "/sys/kernel/config/cluster";
inline constexpr int kO2netPort = 7777;
inline constexpr int kMaxLink = 7;
inline constexpr int kMaxPort = 65535;
/// The default stall timeout is longer than storage and switches usually take to fail over.
inline constexpr int kDefaultStallSeconds = 120;

Environment environment_of_process();
/// Returns a meta attribute, which Pacemaker passes to agents as OCF_RESKEY_CRM_meta_NAME.
std::string meta_attribute(const Environment& environment, const std::string& name,
                           const std::string& fallback = "");
/// Returns the timeout that Pacemaker has set for the current action.
Milliseconds action_timeout(const Environment& environment, Milliseconds fallback);

/// The location of the cluster in configfs, and the network settings of o2net.
struct SyncOptions {
  std::string configfs = kConfigfs;
  std::string cluster;    ///< empty: corosync's cluster name, or the only cluster in configfs
  int link = 0;           ///< the corosync link whose addresses o2net uses
  int port = kO2netPort;  ///< o2net's TCP port, the same on all nodes
};

/// The resource parameters, from OCF_RESKEY_*. A numeric parameter is -1 if its value is invalid.
struct Parameters : SyncOptions {
  std::string device;
  std::string directory;  ///< without a trailing slash
  std::string fstype = "ocfs2";
  std::string options;
  int stall_timeout = kDefaultStallSeconds;  ///< see Health
  bool force_unmount = false;                ///< stop kills the processes that use the volume

  static Parameters from(const Environment& environment);
  /// Throws Ocf::configured unless device, directory and configfs are absolute paths.
  void check_paths() const;
  /// Throws Ocf::configured for any setting that is invalid on every node, such as a file system other than
  /// ocfs2 or a clone without notify=true.
  void check(const Environment& environment) const;
};

/// The node lists that Pacemaker passes to the instances of a clone (OCF_RESKEY_CRM_meta_notify_*) with
/// notify, start and stop actions.
struct Notification {
  std::string type;             ///< "pre", "post"; empty outside notify
  std::string operation;        ///< "start", "stop", …
  bool is_manual_call = false;  ///< Pacemaker's lists are missing; an empty list counts as present
  Names active;                 ///< nodes where the resource was active before the transition
  Names start;                  ///< nodes where this transition starts the resource
  Names stop;                   ///< nodes where this transition stops the resource, including fenced nodes

  static Notification from(const Environment& environment);

  bool is(const std::string& expected_type, const std::string& expected_operation) const {
    return type == expected_type && operation == expected_operation;
  }
  /// Returns the nodes that are members or are about to become members.
  Names members() const;
  /// Returns the stop list of a post-stop notification. Absence from the active list does not mean that a
  /// node has stopped: the notification after a fencing has no active list, and other notifications may
  /// arrive before a lost node is fenced.
  Names stopped_nodes() const { return is("post", "stop") ? stop : Names{}; }
};

}  // namespace o2member
