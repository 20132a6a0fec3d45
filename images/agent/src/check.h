// SPDX-License-Identifier: GPL-2.0-or-later
// The command `o2member check`, which diagnoses why a volume is not mounted or could not fail over.
#pragma once

#include "crm.h"
#include "sync.h"

namespace o2member {

struct CheckOptions : SyncOptions {
  std::string device;  ///< empty: the only OCFS2 volume that this node sees
  std::string uuid;    ///< the expected volume; empty: any
};

/// Checks that a volume is mounted and would be recovered after a node failure. Loads the kernel modules, and
/// changes nothing else.
class Check {
 public:
  using GetNodes = std::function<ClusterNodes(int link)>;
  using ProbePort = std::function<std::string(const std::string& address, int port)>;
  using Print = std::function<void(const std::string&)>;
  Check(Host& host, GetNodes get_nodes, CheckOptions options, ProbePort probe_port = connect_error,
        ConfigfsSync::Resolve resolve = resolve_ipv4);

  /// Prints the results for this node, in the order in which problems should be fixed. Returns false if any
  /// check fails.
  bool check_this_node(const Print& print);
  /// Runs the checks on the other nodes over ssh and prints the results. Call check_this_node() first.
  bool check_other_nodes(const Print& print);

 private:
  /// Runs one check and records its result. `check` returns an optional note, or throws Failure.
  bool run_check(const std::string& topic, std::string (Check::*check)());
  std::string check_modules();
  std::string check_heartbeat();
  std::string check_corosync();
  std::string check_manager();
  std::string check_sbd();
  std::string check_fencing();
  std::string check_volume();
  std::string check_mount();
  std::string check_network();
  void find_volume();
  /// Returns this node's name in corosync, or else its host name.
  std::string own_name() const;
  /// Returns the nodes that are linked to any volume in configfs.
  Names members();
  std::string mkfs_command(const std::string& device) const;
  std::string cluster() const;
  std::vector<ClusterNode> peers() const;

  Host& host_;
  GetNodes get_nodes_;
  CheckOptions options_;
  ProbePort probe_port_;
  ConfigfsSync::Resolve resolve_;
  const bool device_given_;  ///< the user named the device, so that path must exist on every node
  Crm crm_;
  std::optional<ClusterNodes> nodes_;
  std::optional<std::string> pacemaker_name_;  ///< set only if Pacemaker runs on this node
  std::vector<std::string> ready_;
  std::vector<std::string> missing_;
};

}  // namespace o2member
