// SPDX-License-Identifier: GPL-2.0-or-later
// Splits the events of a run by case.
#pragma once

#include <functional>
#include <vector>

#include "base/event_log.h"
#include "judge/events/timeline.h"
#include "judge/result.h"
#include "report/events/event_index.h"

namespace o2lab {

/// The part of the timeline that belongs to one case.
struct CaseEvents {
  /// Reads the events of the case from the run's event files, oldest first. Guest timestamps are converted to
  /// the host's clock.
  std::function<std::vector<Event>()> read = [] { return std::vector<Event>(); };
};

/// Splits the timeline of a run by case. The result has the same order as run.cases.
std::vector<CaseEvents> split_events_by_case(const RunResult& run, EventIndex events);

/// Computes the incidents of a run that an earlier release has stored without them, or without their faults'
/// names.
void add_missing_incidents(RunResult& run, const EventIndex& events);

}  // namespace o2lab
