// SPDX-License-Identifier: GPL-2.0-or-later
// Turns a step into the changes that the lab makes to the cluster, one after the other.
#pragma once

#include "model/sequence.h"

namespace o2lab::model {

/// The start or the end of an action on one node. A link fault is one change for all its nodes.
struct Change {
  Action action;
  int node = 0;  ///< 0 for a link fault
  int id = 0;    ///< the same for a start and its end, and unique within the step
  bool ends = false;
  /// The change takes effect between these times, counted from the start of the step.
  Duration earliest = 0s, latest = 0s;
};

/// Returns the changes in the order of their planned times.
std::vector<Change> plan_step(const Step& step);

/// Returns why the lab cannot run the step or the model cannot judge it, or an empty string.
std::string step_error(const Step& step, const ClusterShape& shape);

/// Returns false if the step only brings nodes back or corrects their settings.
bool has_fault(const Step& step);

}  // namespace o2lab::model
