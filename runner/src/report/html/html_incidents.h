// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the phases of the run's failovers, and lists those of one case.
#pragma once

#include <functional>
#include <string>

#include "report/html/case_bounds.h"
#include "report/html/extras.h"

namespace o2lab {

/// Returns a table with a row for each group of incidents, and a bar for each incident. It is empty if the
/// run has none. `link_to` returns the address of a case's section.
std::string run_incidents_html(const RunResult& run, const EarlierResults& earlier,
                               const std::function<std::string(const CaseResult&)>& link_to);

/// Returns the phases of each incident of the case, with their evidence or the reason for their absence.
std::string case_incidents_html(const CaseResult& result, const TimeOrigin& origin);

}  // namespace o2lab
