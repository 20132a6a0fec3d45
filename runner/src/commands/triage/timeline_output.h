// SPDX-License-Identifier: GPL-2.0-or-later
// Formats the events of all nodes, the failovers, and the conditions that did not end.
#pragma once

#include <nlohmann/json.hpp>

#include "triage/node_summary.h"

namespace o2lab {

/// A line of the output of `o2lab triage`.
std::string triage_row(std::string_view label, std::string_view text);
nlohmann::json log_entry_json(const LogEntry& entry);

std::string cluster_events_text(const std::vector<NodeSummary>& nodes);
/// Returns an object with the keys "timelines" and "unfinished".
nlohmann::json cluster_events_json(const std::vector<NodeSummary>& nodes);

}  // namespace o2lab
