// SPDX-License-Identifier: GPL-2.0-or-later
// Summarises a case for the HTML report: what the case did, what it expected, and what went wrong first.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// An action, expectation or problem, and its time.
struct CaseSummaryEntry {
  TimePoint at;
  std::string text;
  int node = 0;           ///< node whose console log shows the problem; 0 if none
  std::string line = {};  ///< text to find in that console
};

/// Returns the steps and injected faults of a case, in order. `events` are the events of the case.
std::vector<CaseSummaryEntry> case_actions(const std::vector<Event>& events);

/// Returns one sentence for each expected node death and each bounded interval, followed by the expectations
/// that all cases share.
std::vector<std::string> case_expectations(const CaseResult& result, const std::vector<Event>& events);

/// Returns the first problem of a failed case, or nullopt if the case did not fail. The first problem is the
/// earliest finding with a known time: a kernel report, a node death, an interval out of bounds or an audit
/// finding. If there is none, it is the first finding, dated to the start of its step.
std::optional<CaseSummaryEntry> first_problem(const CaseResult& result, const std::vector<Event>& events);

}  // namespace o2lab
