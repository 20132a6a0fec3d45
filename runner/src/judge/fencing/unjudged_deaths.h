// SPDX-License-Identifier: GPL-2.0-or-later
// Audits learn of a recovery from the survivors' consoles. These functions keep such an audit from passing
// when a node died and the console line is missing, for example after `dmesg -n 1`.
#pragma once

#include <string_view>
#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"

namespace o2lab {

/// A node number, and the time of an event on that node, such as its death or its recovery.
struct NodeAndTime {
  int node = 0;
  TimePoint at;
};

/// Returns the node deaths during a case. The power-off at the end of the case does not count as a death.
std::vector<NodeAndTime> deaths_during_case(const std::vector<Event>& timeline);

/// Returns whether the model of o2cb has judged this moment. No volume is mounted then.
bool is_within_fault_sequence(const std::vector<Event>& timeline, TimePoint at);

/// Changes a passed audit `result` to "skip" if a node died without a matching entry in `recoveries`, and
/// lists such nodes in `result`. A missing recovery is not a failure, because a node needs no recovery if it
/// had nothing mounted or if no node survived. `missing` names the absent console line, for the message "no
/// survivor logged …".
void skip_audit_if_recovery_not_logged(AuditResult& result, const std::vector<Event>& timeline,
                                       const std::vector<NodeAndTime>& recoveries, std::string_view missing);

}  // namespace o2lab
