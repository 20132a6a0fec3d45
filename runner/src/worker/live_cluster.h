// SPDX-License-Identifier: GPL-2.0-or-later
// Owns a worker's current cluster and connects it to the judge.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "judge/fencing/sbd_record.h"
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
  void create_cluster(const ClusterPlan& plan);
  bool is_up() const { return cluster_ != nullptr; }
  Cluster& cluster() { return *cluster_; }
  O2cb& o2cb() { return *o2cb_; }
  /// Returns the known heartbeat regions, by volume.
  std::map<int, HeartbeatRegion> heartbeat_regions() const;
  /// Discards the cached o2cb state. Call it after the nodes' modules have been replaced.
  void reset_o2cb_cache();

  using ReportFilter = std::function<bool(int node, const KernelReport&)>;
  /// From now on, kernel reports for which `is_ignored` returns true are not added to the evidence. An empty
  /// function ignores no report.
  void ignore_reports(ReportFilter is_ignored);

  /// Boots the nodes that are off and brings all nodes to the state in which the case starts.
  void boot_to_ready_state(const CaseSpec& spec);
  /// Registers the lab, so that `o2lab shell`, `exec` and `status` can reach it. `kept` means that a failed
  /// case holds the nodes for inspection.
  void publish(const CaseSpec& spec, bool kept = false);
  void unpublish() { published_.reset(); }
  /// Powers off the running nodes, so that all kernel reports are complete before the verdict.
  void power_off();
  /// Destroys the cluster.
  void destroy_cluster();
  /// Returns the CPU time that all QEMU processes have used so far.
  Duration qemu_cpu_time() const {
    return earlier_qemu_cpu_time_ + (cluster_ ? cluster_->cpu_time() : Duration::zero());
  }

 private:
  std::vector<SbdMessage> sbd_messages_so_far(const fs::path& dir, int nodes, int volumes);
  /// Records a node's death, and returns true if the death fails the case. `since` and `messages` are passed
  /// to classify_node_death(), which determines the cause of death.
  bool record_node_death(const NodeGone& gone, TimePoint since,
                         const std::function<std::vector<SbdMessage>()>& messages);
  void handle_domain_event(const DomainEvent& event);

  LabContext& lab_;
  CaseEvidence& evidence_;
  std::vector<WaitHub::Guard> wait_interrupt_guards_;
  std::mutex report_filter_mutex_;
  ReportFilter is_ignored_report_;
  std::mutex domains_mutex_;
  std::vector<Node*> nodes_for_domain_events_;  ///< nodes of the cluster, to match hypervisor events
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<O2cb> o2cb_;
  std::unique_ptr<PublishedLab> published_;
  Duration earlier_qemu_cpu_time_ = Duration::zero();  ///< QEMU CPU time of clusters already destroyed
};

}  // namespace o2lab
