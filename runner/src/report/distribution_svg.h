// SPDX-License-Identifier: GPL-2.0-or-later
// Plots the distribution of the cluster's reaction times for the HTML report.
#pragma once

#include <string>
#include <vector>

#include "report/case_events.h"

namespace o2lab {

/// Returns a table of fence, detect, recover and resume times, with one row for each kind and set of
/// timeouts, and one dot for each measurement. Earlier runs appear as faint dots above. The median and
/// quartiles are those of this run. Returns an empty string if there are no measurements.
std::string distributions_html(const std::vector<Timing>& now, const std::vector<Timing>& earlier);

}  // namespace o2lab
