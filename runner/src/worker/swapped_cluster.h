// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>

#include "cluster/module_swap.h"
#include "worker/cluster_source.h"
#include "worker/live_cluster.h"

namespace o2lab {

/// Nodes that stay up between runs of a case and get other cluster modules each time. If a run leaves
/// anything behind in them, they are powered off and the next run boots new ones.
class SwappedCluster : public ClusterSource {
 public:
  SwappedCluster(LabContext& lab, LiveCluster& live, CaseEvidence& evidence)
      : lab_(lab), live_(live), evidence_(evidence) {}
  ~SwappedCluster() override { power_off(); }
  SwappedCluster(const SwappedCluster&) = delete;
  SwappedCluster& operator=(const SwappedCluster&) = delete;

  /// Sets the modules for the next run of this case. Nodes that belong to another case or kernel are powered
  /// off.
  void choose(const RegisteredCase& wanted, const ModulePrefix& modules);

  std::string bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) override;
  fs::path log_dir(const fs::path&) const override { return dir_; }
  void release(const CaseSpec& spec) override;
  void end(const fs::path& case_dir) override;
  void power_off() override;

 private:
  /// Removes the cluster and its modules from the running nodes. Returns false if anything is left in one.
  bool empty_nodes(const CaseSpec& spec);

  LabContext& lab_;
  LiveCluster& live_;
  CaseEvidence& evidence_;
  std::string kept_for_;  ///< case and kernel of the nodes
  ModulePrefix modules_;
  fs::path dir_;                         ///< where the nodes write
  std::map<fs::path, uintmax_t> taken_;  ///< bytes of each log that belong to earlier runs
  bool reused_ = false;
};

}  // namespace o2lab
