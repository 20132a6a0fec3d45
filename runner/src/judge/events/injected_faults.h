// SPDX-License-Identifier: GPL-2.0-or-later
// Lists the faults of a case from its events, under the names with which a user requests them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

struct InjectedFault {
  TimePoint from;
  std::optional<TimePoint> to;  ///< empty while the fault is in force
  int node = 0;                 ///< 0 if the fault concerns no single node
  std::string text;             ///< such as "cut between node1 and node2"
  bool stops_node = false;      ///< such a fault is in force until the node is powered on again
};

/// Returns the faults that have begun until this time, oldest first. `events` are sorted by time.
std::vector<InjectedFault> faults_injected_until(const std::vector<Event>& events, TimePoint until);

}  // namespace o2lab
