// SPDX-License-Identifier: GPL-2.0-or-later
// Groups the failovers of a run by stack and fault, and summarises them for the terminal and summary.md.
#pragma once

#include <string>
#include <vector>

#include "incident/failover_spans.h"
#include "judge/result.h"

namespace o2lab {

struct CaseIncident {
  const CaseResult* result = nullptr;
  const Incident* incident = nullptr;
  FailoverSpans spans;
};

/// Failovers whose times are comparable.
struct IncidentGroup {
  std::string setup;  ///< the file system, the stack and its timeouts, and the kernel if the run has several
  std::string fault;  ///< Incident::fault_title()
  std::vector<CaseIncident> members = {};  ///< the shortest first, and those without an end last

  /// Of an even number, the median is the lower middle one.
  const CaseIncident& median() const { return members.at((members.size() - 1) / 2); }
  const CaseIncident& longest() const { return members.back(); }
};

/// Takes only the incidents in which a survivor has taken over a volume. The set-ups with the most failovers
/// come first, and within a set-up the most frequent faults.
std::vector<IncidentGroup> group_incidents(const RunResult& run);

inline constexpr const char* kPhaseWithoutEnd = "no end";
/// Returns a text such as "61.75", kPhaseWithoutEnd, or "-" if the failover has no such phase.
std::string phase_seconds_text(const FailoverSpans& spans, FailoverPhase phase, const char* unit = "");
std::string total_seconds_text(const FailoverSpans& spans, const char* unit = "");

/// Returns a table with the median failover of each group, in aligned lines. It is empty if the run has none.
std::vector<std::string> incident_summary_lines(const RunResult& run);

}  // namespace o2lab
