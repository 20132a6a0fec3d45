// SPDX-License-Identifier: GPL-2.0-or-later
// Summarises a case for the HTML report: what the case did, what it expected, and what went wrong first.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"
#include "report/events/event_display.h"

namespace o2lab {

/// One timestamped line in the HTML report's summary of a case: an action of the case, or a problem.
struct CaseSummaryEntry {
  TimePoint at;
  std::string text;
  int node = 0;                   ///< node whose console log shows the problem; 0 if none
  std::string console_line = {};  ///< text by which to find the problem in that node's console log
};

/// Returns the steps and injected faults of a case, in order. `events` are the events of the case.
std::vector<CaseSummaryEntry> case_actions(const std::vector<Event>& events);

/// Describes what had to happen for the case to pass. Returns one sentence for each expected node death and
/// for each measured interval with bounds, followed by one sentence on the checks that apply to every case.
/// Times count from time_origin().
std::vector<std::string> case_expectations(const CaseResult& result, const std::vector<Event>& events);

/// Returns the first problem of a failed case, or nullopt if the case did not fail. The first problem is the
/// earliest finding with a known time: a kernel report, a node death, an interval out of bounds or an audit
/// finding. If there is none, it is the first finding, dated to the start of its step.
std::optional<CaseSummaryEntry> first_problem(const CaseResult& result, const std::vector<Event>& events);

/// An event that explains a failure. The timeline always labels it.
struct KeyEvent {
  TimePoint at;
  std::string lane;  ///< see timeline_lane_of(); empty if the event belongs to no particular lane
  std::string text;
  TimelineSymbol symbol = TimelineSymbol::bad;
};

/// Returns the first problem and the last fault before it. If a node did not die in time, adds the missed
/// bound and the node's decision to fence itself. Returns nothing if the case did not fail.
std::vector<KeyEvent> key_events(const CaseResult& result, const std::vector<Event>& events);

}  // namespace o2lab
