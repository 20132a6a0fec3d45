// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the deaths in a timeline, and has their phases measured like those of the lab's own runs.
#pragma once

#include "incident/incident.h"
#include "triage/cluster_timeline.h"

namespace o2lab {

struct LoggedIncident {
  /// A log does not show when the node died, so `died_at` is the time of `evidence`, and the phase of
  /// detection has no meaning.
  Incident incident;
  LogEntry evidence;  ///< the first message about the death
};

std::vector<LoggedIncident> incidents_in(const ClusterTimeline& timeline,
                                         const std::vector<NodeSummary>& nodes);

}  // namespace o2lab
