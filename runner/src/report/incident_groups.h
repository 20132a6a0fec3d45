// SPDX-License-Identifier: GPL-2.0-or-later
// Groups the incidents of a run by stack and cause, and summarises them for the terminal and summary.md.
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

struct CaseIncident {
  const CaseResult* result = nullptr;
  const Incident* incident = nullptr;
};

/// Incidents whose times are comparable.
struct IncidentGroup {
  std::string setup;  ///< the file system, the stack and its timeouts, and the kernel if the run has several
  std::string cause;
  std::vector<CaseIncident> members = {};

  /// Returns the durations of the phase in those members that have it.
  std::vector<double> seconds_of(FailoverPhase phase) const;
};

/// Leaves out incidents without any phase, and those of a single node. The set-ups with the most journal
/// replays come first, and within a set-up the most frequent causes.
std::vector<IncidentGroup> group_incidents(const RunResult& run);

/// Returns a table with the median of each phase, in aligned lines. It is empty if the run has no incident.
std::vector<std::string> incident_summary_lines(const RunResult& run);

}  // namespace o2lab
