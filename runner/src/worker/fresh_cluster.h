// SPDX-License-Identifier: GPL-2.0-or-later
// The default source of clusters, which starts new nodes for every attempt at a case.
#pragma once

#include <optional>

#include "cluster/checkpoint.h"
#include "worker/checkpoint_builder.h"
#include "worker/cluster_source.h"
#include "worker/live_cluster.h"

namespace o2lab {

/// Provides a cluster for one case only. The nodes are booted, or restored from the checkpoint of an
/// identical cluster. A missing checkpoint is created first.
class FreshCluster : public ClusterSource {
 public:
  FreshCluster(LabContext& lab, LiveCluster& live, CaseEvidence& evidence);

  /// See Trial::is_independent.
  void set_independent(bool is_independent) { is_independent_ = is_independent; }
  /// Finds the checkpoint for this case, or creates the checkpoint if there is none.
  bool prepare_for_case(const CaseSpec& spec) override;
  std::string bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) override;
  /// Brings the cluster to the state in which the case starts, without the random delays that bring_up() adds
  /// when it resumes restored nodes.
  std::string bring_up_without_delays(const CaseSpec& spec, const fs::path& dir);
  fs::path log_dir(const fs::path& case_dir) const override { return case_dir; }
  void release_volumes(const CaseSpec&) override { live_cluster_.power_off(); }
  void end_case(const fs::path& case_dir) override;
  void power_off() override;

 private:
  std::optional<CheckpointStore::Found> find_or_make_checkpoint(const CaseSpec& spec);
  void make_room_in_cache();
  void prepare_bases(const CaseSpec& spec);
  void make_checkpoint(const CaseSpec& spec, const nlohmann::json& inputs, CheckpointStore::Writer writer);
  std::string bring_up(const CaseSpec& spec, const fs::path& dir, std::optional<uint64_t> delay_seed);
  /// Restores the nodes from a checkpoint. Returns false if the checkpoint is unusable; the nodes are then
  /// off, and their recorded deaths and kernel reports are discarded.
  bool restore(const CaseSpec& spec, const CheckpointStore::Found& found, std::optional<uint64_t> delay_seed);
  /// Removes a checkpoint that may be damaged, its bases, and the other checkpoints of these bases.
  void discard(std::optional<CheckpointStore::Found>& found);
  void report_no_checkpoint(const std::string& reason);

  LabContext& lab_;
  LiveCluster& live_cluster_;
  CaseEvidence& evidence_;
  CheckpointStore checkpoint_store_;
  std::optional<CheckpointStore::Found> next_checkpoint_;  ///< the checkpoint for the next bring_up()
  /// kept locked, because the running cluster may restart a node from its bases
  std::optional<CheckpointStore::Found> restored_checkpoint_;
  bool is_independent_ = false;
  std::optional<CheckpointBuilder> bases_of_trial_;  ///< keeps the bases of an independent trial locked
  size_t restore_position_ = 0;                      ///< position of the lab's events before the last restore
  fs::path failed_checkpoint_logs_;                  ///< console logs of a failed checkpoint creation
  bool reported_no_checkpoint_ = false;              ///< the "no checkpoint" warning has been printed
};

}  // namespace o2lab
