// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the deaths among the events of a case, each with the injected fault that has caused it.
#pragma once

#include <vector>

#include "base/event_log.h"
#include "incident/incident.h"

namespace o2lab {

/// Returns the events kNodeDied, except for the power-off at the end of the case.
std::vector<const Event*> find_death_events(const std::vector<Event>& events);

/// Returns an incident for each of those deaths. Of its phases, only the bounds of a self-fence are set.
std::vector<Incident> find_deaths_and_faults(const std::vector<Event>& events, TimePoint origin);

}  // namespace o2lab
