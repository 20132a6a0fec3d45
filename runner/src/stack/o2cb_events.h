// SPDX-License-Identifier: GPL-2.0-or-later
// Whether the nodes of a cluster can trace o2cb's heartbeat, connections and quorum.
#pragma once

#include "base/case_skipped.h"
#include "kernel/kernel_abilities.h"
#include "stack/stack.h"

namespace o2lab {

/// Returns an empty string if all nodes have the events, or if the cluster does not use o2cb.
inline std::string missing_o2cb_events_reason(const ClusterPlan& plan) {
  for (int node = 1; node <= plan.nodes && stack_of(plan.topology).o2cb; ++node)
    if (std::string reason = missing_o2cb_events_reason(kernel_of(plan, node)); !reason.empty())
      return reason;
  return "";
}

/// Skips the running case if a node lacks the events. Call it before the first fault.
inline void require_o2cb_events(const std::vector<Node*>& nodes) {
  for (const Node* node : nodes)
    if (const std::string reason = missing_o2cb_events_reason(node->kernel()); !reason.empty())
      throw CaseSkipped(reason);
}

}  // namespace o2lab
