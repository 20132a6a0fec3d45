// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>

#include "cluster/checkpoint.h"
#include "worker/cluster_source.h"
#include "worker/live_cluster.h"

namespace o2lab {

/// Provides a cluster for one case only. Its nodes boot, or are restored from a checkpoint of an identical
/// cluster, which is made if there is none.
class FreshCluster : public ClusterSource {
 public:
  FreshCluster(LabContext& lab, LiveCluster& live, CaseEvidence& evidence);

  /// Finds the checkpoint for this case or makes it, which takes as long as bringing up the cluster.
  bool get_ready(const CaseSpec& spec) override;
  std::string bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) override;
  /// The same, but with the heartbeat times of the checkpoint instead of random ones.
  std::string bring_up_as_saved(const CaseSpec& spec, const fs::path& dir);
  fs::path log_dir(const fs::path& case_dir) const override { return case_dir; }
  void release(const CaseSpec&) override { live_.power_off(); }
  void end(const fs::path& case_dir) override;
  void power_off() override { live_.drop(); }

 private:
  std::optional<CheckpointStore::Found> find_or_make(const CaseSpec& spec);
  void make(const CaseSpec& spec, const nlohmann::json& inputs, CheckpointStore::Making making);
  std::string bring_up(const CaseSpec& spec, const fs::path& dir, std::optional<uint64_t> drift_seed);
  /// Returns false if the checkpoint is unusable. The nodes are then off and the evidence is reset.
  bool restore(const CaseSpec& spec, const CheckpointStore::Found& found, std::optional<uint64_t> drift_seed);
  void do_without_checkpoint(const std::string& why);

  LabContext& lab_;
  LiveCluster& live_;
  CaseEvidence& evidence_;
  CheckpointStore store_;
  std::optional<CheckpointStore::Found> found_;  ///< for the next cluster
  fs::path failed_consoles_;                     ///< of nodes that failed before the case began
  bool told_ = false;                            ///< a missing checkpoint was reported
};

}  // namespace o2lab
