// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "host.h"

namespace o2member {

inline constexpr const char* kConfigfs = "/sys/kernel/config/cluster";
inline constexpr int kO2netPort = 7777;
inline constexpr int kMaxLink = 7;
inline constexpr int kMaxPort = 65535;
/// Longer than storage and switches usually take to fail over.
inline constexpr int kDefaultStallSeconds = 120;

/// Environment of this process.
Environment environment_of_process();
/// Pacemaker's meta attribute of this name, which it hands to agents as OCF_RESKEY_CRM_meta_NAME.
std::string meta_attribute(const Environment& environment, const std::string& name,
                           const std::string& fallback = "");
/// The limit that Pacemaker has set for this action, which it names in milliseconds.
Milliseconds action_timeout(const Environment& environment, Milliseconds fallback);

/// Where the kernel has the nodes, and how they connect.
struct SyncOptions {
  std::string configfs = kConfigfs;
  std::string cluster;    ///< empty: the cluster manager's name of it, or the one that there is
  int link = 0;           ///< of the cluster manager's network: where o2net's addresses come from
  int port = kO2netPort;  ///< of o2net, the same everywhere
};

/// What the resource is, from OCF_RESKEY_*. A number is -1 where what was given is none.
struct Parameters : SyncOptions {
  std::string device;
  std::string directory;  ///< without a slash at the end
  std::string fstype = "ocfs2";
  std::string options;
  int stall_timeout = kDefaultStallSeconds;  ///< see Health
  bool force_unmount = false;                ///< stop ends what uses the volume

  static Parameters from(const Environment& environment);
  /// Throws `configured` unless device, directory and configfs are absolute paths.
  void check_paths() const;
  /// The same for all that can be right on no node: a file system that is not shared, a clone that does not
  /// hear of its members.
  void check(const Environment& environment) const;
};

/// What Pacemaker tells the instances of a clone about each other (OCF_RESKEY_CRM_meta_notify_*), with notify
/// actions and with start and stop themselves.
struct Notification {
  std::string type;             ///< "pre", "post"; empty outside notify
  std::string operation;        ///< "start", "stop", …
  bool is_manual_call = false;  ///< Pacemaker has not sent the lists; an empty list is one
  Names active;                 ///< where it was active before the transition
  Names start;                  ///< where it is or was started in this transition
  Names stop;                   ///< where it is or was stopped, nodes that were fenced included

  static Notification from(const Environment& environment);

  bool is(const std::string& expected_type, const std::string& expected_operation) const {
    return type == expected_type && operation == expected_operation;
  }
  /// Who is a member now, or is about to be one.
  Names members() const;
  /// Who is none any more: only what a post-stop notification names. That a node is missing from the active
  /// list is no reason: the notification that follows a fencing carries no such list at all, and others may
  /// be sent while a lost node is not fenced yet.
  Names stopped_nodes() const { return is("post", "stop") ? stop : Names{}; }
};

}  // namespace o2member
