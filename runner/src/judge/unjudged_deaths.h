// SPDX-License-Identifier: GPL-2.0-or-later
// Audits learn of a recovery from the survivors' consoles. These functions keep such an audit from passing
// when a node died and the console line is missing, for example after `dmesg -n 1`.
#pragma once

#include <string_view>
#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"

namespace o2lab {

/// Something that happened to a node, and when.
struct NodeMoment {
  int node = 0;
  TimePoint at;
};

/// The deaths during a case, without the power-off at its end.
std::vector<NodeMoment> deaths_during_case(const std::vector<Event>& timeline);

/// Lists in `result` each node that died without a matching entry in `recoveries`, and turns a pass into a
/// skip. This is not a finding, because a node needs no recovery if it had nothing mounted or if no node
/// survived. `missing` completes the phrase "no survivor logged".
void skip_unjudged_deaths(AuditResult& result, const std::vector<Event>& timeline,
                          const std::vector<NodeMoment>& recoveries, std::string_view missing);

}  // namespace o2lab
