// SPDX-License-Identifier: GPL-2.0-or-later
// Owns a worker's current cluster and connects it to the judge.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "judge/sbd_record.h"
#include "stack/o2cb.h"
#include "worker/lab_context.h"
#include "worker/lab_record.h"

namespace o2lab {

/// Holds at most one running cluster. Node deaths and kernel reports are added to the evidence of the running
/// case, and unexpected ones abort every wait.
class LiveCluster {
 public:
  LiveCluster(LabContext& lab, CaseEvidence& evidence);
  ~LiveCluster();
  LiveCluster(const LiveCluster&) = delete;
  LiveCluster& operator=(const LiveCluster&) = delete;

  /// Replaces the cluster with a new one built from the plan. The new nodes are powered off.
  void make(const ClusterPlan& plan);
  bool is_up() const { return cluster_ != nullptr; }
  Cluster& cluster() { return *cluster_; }
  O2cb& o2cb() { return *o2cb_; }
  /// Returns the known heartbeat regions, by volume.
  std::map<int, HeartbeatRegion> regions() const;
  /// Discards the cached o2cb state. Call it after the nodes' modules have been replaced.
  void reset_o2cb();

  /// Boots the nodes that are off and brings all nodes to the state in which the case starts.
  void prepare(const CaseSpec& spec);
  /// Registers the lab, so that `o2lab shell`, `exec` and `status` can reach it. `kept` means that a failed
  /// case holds the nodes for inspection.
  void publish(const CaseSpec& spec, bool kept = false);
  void unpublish() { published_.reset(); }
  /// Powers off the running nodes, so that all kernel reports are complete before the verdict.
  void power_off();
  /// Destroys the cluster.
  void drop();
  /// Returns the CPU time that all QEMU processes have used so far.
  Duration qemu_cpu() const { return qemu_cpu_ + (cluster_ ? cluster_->cpu_time() : Duration::zero()); }

 private:
  std::vector<SbdMessage> sbd_messages_so_far(const fs::path& dir, int nodes, int volumes);
  /// Records a node's death, and returns true if the death fails the case. `since` and `messages` are passed
  /// to death_of(), which determines the cause of death.
  bool node_gone(const NodeGone& gone, TimePoint since,
                 const std::function<std::vector<SbdMessage>()>& messages);
  void domain_event(const DomainEvent& event);

  LabContext& lab_;
  CaseEvidence& evidence_;
  std::vector<WaitHub::Guard> interrupts_;
  std::mutex domains_mutex_;
  std::vector<Node*> domains_;  ///< nodes of the cluster, to match hypervisor events
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<O2cb> o2cb_;
  std::unique_ptr<PublishedLab> published_;
  Duration qemu_cpu_ = Duration::zero();  ///< QEMU CPU time of clusters already destroyed
};

}  // namespace o2lab
