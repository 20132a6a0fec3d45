// SPDX-License-Identifier: GPL-2.0-or-later
// The log of a case: its steps, faults and findings, and the lines of all kernels and cluster daemons, on the
// clock of the HTML report.
#pragma once

#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

inline constexpr const char* kCaseLogFileName = "case.log";

/// Returns the contents of case.log. `events` are those of the case, from
/// convert_event_times_to_host_clock().
std::string case_log_text(const CaseResult& result, const std::vector<Event>& events);

/// Returns the log for the section of a case. Only the lines around the first failure are unfolded, because a
/// page cannot scroll to them without JavaScript.
std::string case_log_html(const CaseResult& result, const std::vector<Event>& events);

}  // namespace o2lab
