// SPDX-License-Identifier: GPL-2.0-or-later
// The source of clusters for `o2lab series`, which swaps kernel modules instead of rebooting.
#pragma once

#include <map>

#include "cluster/module_swap.h"
#include "worker/cluster_source.h"
#include "worker/live_cluster.h"

namespace o2lab {

/// Keeps the nodes running between attempts at one case, and loads different cluster modules for each
/// attempt. If an attempt leaves a node in an unclean state, the nodes are powered off and the next attempt
/// boots new ones.
class ModuleSwapCluster : public ClusterSource {
 public:
  ModuleSwapCluster(LabContext& lab, LiveCluster& live, CaseEvidence& evidence)
      : lab_(lab), live_cluster_(live), evidence_(evidence) {}
  ~ModuleSwapCluster() override { power_off(); }
  ModuleSwapCluster(const ModuleSwapCluster&) = delete;
  ModuleSwapCluster& operator=(const ModuleSwapCluster&) = delete;

  /// Sets the modules for the next run of this case. Nodes that belong to another case or kernel are powered
  /// off.
  void select_case_and_modules(const RegisteredCase& test_case, const ModulePrefix& modules);

  std::string bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) override;
  fs::path log_dir(const fs::path&) const override { return log_dir_; }
  void release_volumes(const CaseSpec& spec) override;
  void end_case(const fs::path& case_dir) override;
  void power_off() override;

 private:
  /// Unconfigures the cluster and unloads its modules on the running nodes. Returns false if the nodes cannot
  /// be reused.
  bool reset_nodes(const CaseSpec& spec);

  LabContext& lab_;
  LiveCluster& live_cluster_;
  CaseEvidence& evidence_;
  std::string case_and_kernel_of_nodes_;  ///< the case and kernel that the running nodes belong to
  ModulePrefix modules_;
  fs::path log_dir_;                                ///< the nodes' log directory
  std::map<fs::path, uintmax_t> copied_log_bytes_;  ///< bytes of each log that belong to earlier attempts
  bool nodes_reused_ = false;
};

}  // namespace o2lab
