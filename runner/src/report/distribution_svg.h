// SPDX-License-Identifier: GPL-2.0-or-later
// Plots the distribution of the cluster's reaction times for the HTML report.
#pragma once

#include <string>
#include <vector>

#include "report/case_events.h"

namespace o2lab {

/// Returns an HTML table that plots how long the cluster took to fence a node, detect its death, recover and
/// resume writes. Each of these reaction times gets one row per set of cluster timeouts, with one dot per
/// measurement. Measurements from earlier runs appear as faint dots and do not affect the median and
/// quartiles. Returns an empty string if this run has no measurements.
std::string reaction_time_distributions_html(const std::vector<ReactionTime>& this_run,
                                             const std::vector<ReactionTime>& earlier_runs);

}  // namespace o2lab
