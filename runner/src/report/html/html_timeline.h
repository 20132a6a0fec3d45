// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the timeline of a case in the HTML report, with its legend and its list of events.
#pragma once

#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"
#include "report/html/case_bounds.h"
#include "report/html/extras.h"

namespace o2lab {

/// Returns an empty string if the case has no events to show. The timeline of a failed case has a legend.
std::string timeline_html(const CaseResult& result, const std::vector<Event>& events,
                          const TimeOrigin& origin, const ReportExtras& extras);

std::string timeline_legend_html();

}  // namespace o2lab
