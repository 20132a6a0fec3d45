// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"
#include "judge/timeline.h"
#include "report/event_index.h"

namespace o2lab {

/// A measured reaction time of the cluster in one case.
struct Timing {
  std::string what;  ///< fenced, detect, recover, resume
  std::string test;  ///< full name of the case
  double seconds = 0;
  std::string timeouts = {};  ///< timeouts_of() the case; only times with equal timeouts are comparable
};

/// Returns the reaction times in a case: fenced (from the fault to the end of the node), detect (from a death
/// until the first survivor sees it down), recover (from a death to the end of the last recovery), resume
/// (longest time in which a writer could not write).
std::vector<Timing> times_taken(const CaseResult& result, const std::vector<DeathTimes>& deaths);

/// Timeouts in force in a case: "threshold 4, idle 4 s". For results of older versions, the topology of the
/// run.
std::string timeouts_of(const CaseResult& result, const std::string& topology);

/// The part of the timeline that belongs to one case.
struct CaseEvents {
  /// Reads the events from their files: on_host_clock(), oldest first.
  std::function<std::vector<Event>()> read = [] { return std::vector<Event>(); };
  std::vector<Timing> times;
};

/// Splits the timeline of a run by case. The result has the same order as run.cases.
std::vector<CaseEvents> split_events(const RunResult& run, EventIndex events);

}  // namespace o2lab
