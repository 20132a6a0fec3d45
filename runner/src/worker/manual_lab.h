// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "worker/fresh_cluster.h"
#include "worker/lab_control.h"

namespace o2lab {

/// A lab without cases, for `o2lab up` and `o2lab bench`. Has one cluster at a time, which ends with the
/// object.
class ManualLab {
 public:
  /// Throws as LabContext does.
  ManualLab(const RunOptions& options, const StopFd& stop);

  /// `record`: see ClusterPlan.
  Cluster& boot(const CaseSpec& spec, bool record = true);
  /// The same, but from a checkpoint if there is one or one can be made.
  Cluster& restore(const CaseSpec& spec);
  /// True if the current cluster was restored from a checkpoint.
  bool came_from_checkpoint() const { return from_checkpoint_; }
  void power_off();
  /// Accepts requests of `o2lab fault` and similar commands while this cluster is up.
  void open_to_requests(const CaseSpec& spec);
  O2cb& o2cb() { return live_.o2cb(); }
  LabContext& context() { return context_; }

 private:
  /// Destroys the cluster. Returns the folder for the logs of the next one.
  fs::path clear();

  LabContext context_;
  CaseEvidence evidence_;
  LiveCluster live_;
  FreshCluster source_;
  bool from_checkpoint_ = false;
  CaseSpec spec_;  ///< of the cluster that accepts requests
  std::unique_ptr<Lab> lab_;
  std::unique_ptr<LabControl> control_;
};

}  // namespace o2lab
