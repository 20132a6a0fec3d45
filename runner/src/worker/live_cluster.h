// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "judge/sbd_record.h"
#include "stack/o2cb.h"
#include "worker/lab_context.h"
#include "worker/lab_record.h"

namespace o2lab {

/// The running cluster of a lab, at most one at a time. Adds deaths and kernel reports of its nodes to the
/// evidence of the running case; unexpected ones end every wait.
class LiveCluster {
 public:
  LiveCluster(LabContext& lab, CaseEvidence& evidence);
  ~LiveCluster();
  LiveCluster(const LiveCluster&) = delete;
  LiveCluster& operator=(const LiveCluster&) = delete;

  /// Replaces the cluster by a new one according to the plan. Its nodes are off.
  void make(const ClusterPlan& plan);
  bool is_up() const { return cluster_ != nullptr; }
  Cluster& cluster() { return *cluster_; }
  O2cb& o2cb() { return *o2cb_; }
  /// Known heartbeat regions, by volume.
  std::map<int, HeartbeatRegion> regions() const;
  /// Forgets the cached state of o2cb. Call it when the nodes got other modules.
  void reset_o2cb();

  /// Boots the nodes that are off and brings all nodes to the state in which the case starts.
  void prepare(const CaseSpec& spec);
  /// Makes the nodes available to other terminals (o2lab shell, exec, status). `kept`: they stay up for
  /// inspection.
  void publish(const CaseSpec& spec, bool kept = false);
  void unpublish() { published_.reset(); }
  /// Powers off the running nodes, so that all kernel reports are complete before the verdict.
  void power_off();
  /// Destroys the cluster.
  void drop();
  /// CPU time of all QEMUs so far.
  Duration qemu_cpu() const { return qemu_cpu_ + (cluster_ ? cluster_->cpu_time() : Duration::zero()); }

 private:
  std::vector<SbdMessage> sbd_messages_so_far(const fs::path& dir, int nodes, int volumes);
  /// `since` and `messages`: as for death_of(). Returns true if the case has failed.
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
  Duration qemu_cpu_ = Duration::zero();  ///< of earlier clusters
};

}  // namespace o2lab
