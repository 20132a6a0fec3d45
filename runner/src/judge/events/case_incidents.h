// SPDX-License-Identifier: GPL-2.0-or-later
// Computes the incidents of a case, a script or an interactive lab from its events.
#pragma once

#include <vector>

#include "base/event_log.h"
#include "incident/incident.h"

namespace o2lab {

/// `events` come from convert_event_times_to_host_clock(). All times count from `origin`.
std::vector<Incident> find_incidents(const std::vector<Event>& events, TimePoint origin);

}  // namespace o2lab
