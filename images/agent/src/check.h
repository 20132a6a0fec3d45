// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "crm.h"
#include "sync.h"

namespace o2member {

struct CheckOptions : SyncOptions {
  std::string device;  ///< empty: the only OCFS2 volume that this node sees
  std::string uuid;    ///< of the volume that it must be; empty: any
};

/// Whether a volume is mounted, and would be recovered. Loads the modules, and changes nothing else.
class Check {
 public:
  using GetNodes = std::function<ClusterNodes(int link)>;
  using ProbePort = std::function<std::string(const std::string& address, int port)>;
  using Print = std::function<void(const std::string&)>;
  Check(Host& host, GetNodes get_nodes, CheckOptions options, ProbePort probe_port = connect_error,
        ConfigfsSync::Resolve resolve = resolve_ipv4);

  /// Prints what this node has and lacks, in the order in which things are mended; false when it lacks any.
  bool check_this_node(const Print& print);
  /// The same for what the other nodes say of themselves, by ssh. After here().
  bool check_other_nodes(const Print& print);

 private:
  /// Asks for one thing that a volume needs. `ask` returns a note on it, or throws what is wrong.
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
  /// This node's name, as far as anybody knows one.
  std::string own_name() const;
  /// Who is linked to any volume in configfs.
  Names members();
  std::string mkfs_command(const std::string& device) const;
  std::string cluster() const;
  std::vector<ClusterNode> peers() const;

  Host& host_;
  GetNodes get_nodes_;
  CheckOptions options_;
  ProbePort probe_port_;
  ConfigfsSync::Resolve resolve_;
  const bool device_given_;  ///< by who asks: then it must be a name on every node
  Crm crm_;
  std::optional<ClusterNodes> nodes_;
  std::optional<std::string> pacemaker_name_;  ///< its name for this node
  std::vector<std::string> ready_;
  std::vector<std::string> missing_;
};

}  // namespace o2member
