// SPDX-License-Identifier: GPL-2.0-or-later
// Creates the checkpoint of a cluster, and the base checkpoints from which its nodes start.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "cluster/checkpoint.h"
#include "worker/live_cluster.h"

namespace o2lab {

/// Creates one checkpoint. Its nodes start from base checkpoints, so a node number boots once for all
/// topologies, ready states and module builds of a kernel.
class CheckpointBuilder {
 public:
  CheckpointBuilder(LabContext& lab, LiveCluster& live, CaseEvidence& evidence, CheckpointStore& store)
      : lab_(lab), live_cluster_(live), evidence_(evidence), store_(store) {}
  /// Destroys the cluster, which may refer to this object's kernels.
  ~CheckpointBuilder();
  CheckpointBuilder(const CheckpointBuilder&) = delete;
  CheckpointBuilder& operator=(const CheckpointBuilder&) = delete;

  /// Brings a cluster to the state in which the case starts, saves it and completes `writer`. Throws if that
  /// fails or if a kernel reports a problem. A failure that would also have failed the case on booted nodes
  /// is added to the evidence.
  void build(const CaseSpec& spec, const nlohmann::json& inputs, CheckpointStore::Writer& writer);

  /// Finds or creates only the bases of the nodes of a case. Fails like build().
  void prepare_bases(const CaseSpec& spec, const fs::path& log_dir);
  /// Starts the nodes of the case itself from these bases. The caller records an error.
  void start_nodes_of_case(const ClusterPlan& plan);

 private:
  using Writers = std::map<int, CheckpointStore::Writer>;

  /// Fills bases_. Waits for the bases that other labs are creating.
  void find_or_make_bases(const ClusterPlan& plan);
  /// Boots the nodes that have a writer, without modules and disks, and saves each as a base.
  void make_bases(const ClusterPlan& plan, const std::map<int, nlohmann::json>& inputs, Writers& writers);
  /// Creates the cluster and starts its nodes from bases_. If the bases are unusable, removes them and
  /// creates a cluster whose nodes are off and will boot.
  void create_cluster_from_bases(ClusterPlan plan);
  /// Returns the error of the nodes that did not get as far as answering SSH. Throws any later error.
  std::optional<Error> start_nodes_from_bases();
  std::vector<std::string> keys_of_bases() const;
  void remove_bases();
  /// Records an error that would also have failed the case if the case had booted its nodes.
  void record_failure_of_case(const Error& error);
  /// Runs `work`. If it throws, calls record_failure_of_case() and rethrows.
  void run_as_part_of_case(const std::function<void()>& work);
  /// Throws if a kernel has logged a report, or if console lines were lost that might have had one.
  void fail_if_kernel_reported() const;
  void complete(CheckpointStore::Writer& writer, nlohmann::json info, TimePoint begun);

  LabContext& lab_;
  LiveCluster& live_cluster_;
  CaseEvidence& evidence_;
  CheckpointStore& store_;
  bool records_failures_ = true;
  std::map<int, CheckpointStore::Found> bases_;         ///< by node number
  std::map<int, KernelBuild> kernels_without_modules_;  ///< for the cluster of make_bases(), by node number
};

/// Handles an `error` that was thrown while nodes were being restored. Returns true if the nodes may boot
/// instead; the cluster is then destroyed and the evidence is reset. Returns false if a kernel has failed, if
/// console lines were lost, or if the failure came after the nodes had answered SSH. A QEMU that cannot load
/// a damaged checkpoint exits without a known cause, which is not a kernel failure. `position` is that of the
/// lab's events before the restore.
bool abandon_failed_restore(const Error& error, LabContext& lab, LiveCluster& live, CaseEvidence& evidence,
                            size_t position);

}  // namespace o2lab
