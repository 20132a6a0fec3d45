// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "node_source.h"
#include "parameters.h"

namespace o2member {

/// Throws Failure where OCFS2 cannot have these nodes, whatever the kernel says.
void check_nodes(const ClusterNodes& wanted);

/// Keeps the node manager's tree in configfs in step with the cluster manager's list of nodes. A node's
/// number is its id there, and so the same on every node and for ever. What is in use is never changed: a
/// node that has left the list stays as long as there is any region, so that its number goes to no other node
/// meanwhile.
class ConfigfsSync {
 public:
  using Resolve = std::function<std::string(const std::string&)>;
  ConfigfsSync(Host& host, SyncOptions options, Resolve resolve = resolve_ipv4)
      : host_(host), options_(std::move(options)), resolve_(std::move(resolve)) {}

  /// One at a time on this machine. Throws Failure with what could not be done; what could has been done
  /// then.
  void run(const ClusterNodes& wanted);

 private:
  void prepare_kernel();
  /// False, and said why, when the node could not be brought into step. `address` is that of its address, or
  /// empty.
  bool sync_node(const ClusterNode& node, const std::string& address, bool is_local);
  bool create_node(const ClusterNode& node, const std::string& address, bool is_local);
  /// 0 or an errno: possible only where nobody can have it in use.
  int remove_node(const std::string& name);
  std::string node_path(const std::string& name) const { return cluster_path_ + "/node/" + name; }
  bool write_attribute(const std::string& path, const std::string& value);

  Host& host_;
  SyncOptions options_;
  Resolve resolve_;
  std::string cluster_path_;
};

}  // namespace o2member
