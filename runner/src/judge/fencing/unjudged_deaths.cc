// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/unjudged_deaths.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "judge/events/case_deaths.h"

namespace o2lab {

std::vector<NodeAndTime> deaths_during_case(const std::vector<Event>& timeline) {
  std::vector<NodeAndTime> out;
  for (const Event* death : find_death_events(timeline)) out.push_back({death->node, death->at});
  return out;
}

bool is_within_fault_sequence(const std::vector<Event>& timeline, TimePoint at) {
  return std::ranges::any_of(timeline, [&](const Event& event) {
    return event.is(event_type::kSequenceStepJudged) && from_ns(event.fields.at("from_ns")) <= at &&
           at <= event.at;
  });
}

void skip_audit_if_recovery_not_logged(AuditResult& result, const std::vector<Event>& timeline,
                                       const std::vector<NodeAndTime>& recoveries, std::string_view missing) {
  std::set<int> unjudged;
  for (const NodeAndTime& death : deaths_during_case(timeline)) {
    if (is_within_fault_sequence(timeline, death.at)) continue;
    // A recovery is matched to a death even if it precedes the death (a kernel bug) or follows the node's
    // next boot (which is normal).
    TimePoint booted = TimePoint::min();
    TimePoint next_death = TimePoint::max();
    for (const Event& event : timeline) {
      if (event.node != death.node) continue;
      if (event.is(event_type::kPowerOn) && event.at < death.at) booted = event.at;
      if (event.is(event_type::kNodeDied) && event.at > death.at) next_death = std::min(next_death, event.at);
    }
    if (std::ranges::none_of(recoveries, [&](const NodeAndTime& recovery) {
          return recovery.node == death.node && recovery.at >= booted && recovery.at < next_death;
        }))
      unjudged.insert(death.node);
  }
  for (const int node : unjudged) {
    result.missing_evidence =
        fmt::format("the death of node{} is not judged: no survivor logged {}", node, missing);
    result.looked_at += "; " + result.missing_evidence;
  }
  if (!unjudged.empty() && result.findings.empty()) result.outcome = AuditResult::Outcome::skip;
}

}  // namespace o2lab
