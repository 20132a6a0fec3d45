// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the o2hb up and down events that each node receives about the other nodes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"

namespace o2lab {

inline constexpr const char* kUpDownEventsAlternateAuditName = "node_events_alternate";
inline constexpr const char* kDeathsAreNoticed = "deaths_are_heard_by_all";

/// Returns true for the events that the audits in this header examine. Filtering by it reduces the thousands
/// of events of a long case to a few.
bool is_membership_event(const Event& event);

/// Checks that on each node the up and down events about every other node alternate, starting with up (trace
/// event o2hb_node_event). The global events and the events of each heartbeat region are checked separately.
/// Nodes whose trace lost events are not checked. The result is then "skip", unless there are findings on
/// other nodes.
AuditResult audit_up_down_events_alternate(const std::vector<Event>& timeline);

/// Number of lost trace events by node. A loss of unknown size counts as one.
std::map<int, uint64_t> lost_trace_events_by_node(const std::vector<Event>& timeline);

/// Returns a message for each survivor that saw a node up but received no event about its death: "node1 got
/// no event that node3 is down; node2 got one …". Survivors whose trace lost events are left out.
std::vector<std::string> unnoticed_deaths(const std::vector<Event>& timeline);

/// Returns the reason why unnoticed_deaths() cannot check a death in this timeline. Returns an empty string
/// if it can, or if no node died.
std::string node_events_incomplete_reason(const std::vector<Event>& timeline);

}  // namespace o2lab
