// SPDX-License-Identifier: GPL-2.0-or-later
// Drives the module o2sleep on a node, to record the places that tasks reach and to park a task at one.
#pragma once

#include "caseapi/triggers.h"
#include "fault/kernel_place.h"

namespace o2lab {

bool can_park_tasks(const Lab& lab);
/// Returns false if the node's kernel has no such place.
bool arm_park(Node& node, const FaultTrigger& trigger);
/// Also disarms the park. Does nothing if the node dies meanwhile.
void release_park(Node& node, bool may_reconnect);
/// Returns "TASK in FUNCTION < CALLER …" if this line of a console reports that a task is now parked.
std::optional<std::string> parked_task_in(const std::string& text);

/// Starts to count the unlocks, and the other calls in those of `functions` that the kernel has. The nodes
/// start together, so that their times can be compared.
void start_recording_places(const std::vector<Node*>& nodes, const std::vector<std::string>& functions);
std::vector<PlaceVisits> finish_recording_places(Node& node);

}  // namespace o2lab
