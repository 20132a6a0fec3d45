// SPDX-License-Identifier: GPL-2.0-or-later
// The model of o2cb's decisions (lab/docs/dev/o2cb-model.md). It simulates each step of a fault sequence with
// many different timings, and keeps the states that agree with the real cluster.
#pragma once

#include "model/outcomes.h"
#include "model/simulation.h"

namespace o2lab::model {

class ClusterModel {
 public:
  explicit ClusterModel(const ClusterShape& shape);

  /// Returns what can happen after these changes on a host that keeps up.
  Outcomes predict(const std::vector<Change>& changes) const;
  /// Compares a real step with the model. If there is no disagreement, the model advances to the step's end.
  std::vector<Disagreement> judge(const StepRecord& step);
  /// Advances to the end of one possible course of these changes, and returns that course.
  StepRecord assume(const std::vector<Change>& changes);
  /// Returns one of the current states. They agree on power, settings, membership and connections.
  const Simulation& state() const { return states_.front(); }
  /// Returns whether the node may still wait to deliver a message about a stalled heartbeat.
  bool may_be_negotiating(int node) const;

 private:
  void redraw_state(size_t index);

  O2cbTimeouts timeouts_;
  Duration settling_time_;
  std::vector<Simulation> states_;
  struct JudgedStep {
    std::vector<Simulation> states_before;
    StepRecord record;
  };
  std::vector<JudgedStep> judged_steps_;
  uint64_t next_seed_ = 0;
};

}  // namespace o2lab::model
