// SPDX-License-Identifier: GPL-2.0-or-later
// Finds in a timeline when a node declared a peer up or down.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

/// Returns the o2hb_node_event trace events in which a node really declares another node up or down. A node
/// that leaves a heartbeat region removes its own membership link and then the links of live nodes. The
/// resulting down events are omitted, because they declare nobody dead. If the node later rejoins without one
/// of those nodes, the down event is kept and moved to the time of the rejoin.
std::vector<Event> membership_declarations(const std::vector<Event>& timeline);

/// Returns when `survivor` declared the node `dead` down, if that was the survivor's last event about the
/// node before the time `by`. The events are those of the heartbeat region `region`, or the global ones if it
/// is empty. The uncertainty of the survivor's clock is subtracted from the result.
std::optional<TimePoint> declared_down_at(const std::vector<Event>& timeline, int survivor, int dead,
                                          TimePoint by, const std::string& region = {});

/// Maps the name of each heartbeat region to its volume.
std::map<std::string, int> volume_by_heartbeat_region_name(const std::vector<Event>& timeline);

}  // namespace o2lab
