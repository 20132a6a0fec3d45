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
  using Source = std::function<ClusterNodes(int link)>;
  using Reach = std::function<std::string(const std::string& address, int port)>;
  using Print = std::function<void(const std::string&)>;
  Check(Host& host, Source source, CheckOptions options, Reach reach = unreachable,
        Sync::Resolve resolve = ipv4_of);

  /// Prints what this node has and lacks, in the order in which things are mended; false when it lacks any.
  bool here(const Print& print);
  /// The same for what the other nodes say of themselves, by ssh. After here().
  bool others(const Print& print);

 private:
  /// Asks for one thing that a volume needs. `ask` returns a note on it, or throws what is wrong.
  bool look(const std::string& topic, std::string (Check::*ask)());
  std::string modules();
  std::string heartbeat();
  std::string corosync();
  std::string manager();
  std::string sbd();
  std::string fencing();
  std::string volume();
  std::string mount();
  std::string network();
  void find_volume();
  /// This node's name, as far as anybody knows one.
  std::string own_name() const;
  /// Who is linked to any volume in configfs.
  Names members();
  std::string mkfs(const std::string& device) const;
  std::string cluster() const;
  std::vector<ClusterNode> peers() const;

  Host& host_;
  Source source_;
  CheckOptions options_;
  Reach reach_;
  Sync::Resolve resolve_;
  const bool named_;  ///< by who asks: then it must be a name on every node
  Crm crm_;
  std::optional<ClusterNodes> nodes_;
  std::optional<std::string> pacemaker_;  ///< its name for this node
  std::vector<std::string> ready_;
  std::vector<std::string> missing_;
};

}  // namespace o2member
