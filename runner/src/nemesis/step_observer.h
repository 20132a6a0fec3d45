// SPDX-License-Identifier: GPL-2.0-or-later
// Collects the decisions of real nodes during a fault sequence, from their traces, consoles and debugfs.
#pragma once

#include "caseapi/lab.h"
#include "model/observation.h"

namespace o2lab {

class StepObserver {
 public:
  StepObserver(Lab& lab, const model::ClusterShape& shape);

  /// The current step began when the previous one ended, so that no event is left unjudged.
  TimePoint step_began() const { return step_began_; }
  /// Returns whether a connection has become idle in this step, and must still recover or be closed.
  bool has_unsettled_connection();
  /// Ends the current step, and returns its record without the changes.
  model::StepRecord finish_step();

 private:
  std::vector<model::Observation> read_final_state(Node& node);
  std::optional<model::Observation> observation_in(const Event& event);
  int region_in(const Event& event) const;

  Lab& lab_;
  const model::Membership membership_;
  std::vector<std::string> region_names_;
  std::set<model::Subject> idle_connections_;
  size_t next_event_ = lab_.events().position();
  TimePoint step_began_ = Clock::now();
};

}  // namespace o2lab
