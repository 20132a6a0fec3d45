// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/stall_fences.h"

#include "model/quorum_rule.h"

namespace o2lab {

namespace {

bool loses_quorum_in_stall(int decider, const std::set<int>& heartbeating, int node, int peer,
                           const NodeNumbers& numbers) {
  std::set<int> connected = heartbeating;
  std::erase_if(connected, [&](int other) {
    const int far_end = decider == node ? other : decider;
    return other != decider && (decider == node || other == node) && (peer == 0 || far_end == peer);
  });
  return decide_quorum(decider, heartbeating, connected, numbers).fences;
}

}  // namespace

std::vector<PossibleFence> fences_during_stall(const O2cbTimeouts& timeouts,
                                               const std::set<int>& heartbeating, int node, int peer,
                                               const NodeNumbers& numbers) {
  // A timeout counts from the last heartbeat or keepalive, which was up to one late period before the stall.
  const Duration head_start = O2cbTimeouts::heartbeat_period;
  std::vector<PossibleFence> out;
  if (peer == 0) out.push_back({node, false, timeouts.write_timeout() - 2 * head_start});
  for (const int decider : heartbeating) {
    bool may_fence = loses_quorum_in_stall(decider, heartbeating, node, peer, numbers);
    for (const int gone : heartbeating) {
      std::set<int> remaining = heartbeating;
      remaining.erase(gone);
      may_fence = may_fence || loses_quorum_in_stall(decider, remaining, node, peer, numbers);
    }
    if (may_fence) out.push_back({decider, true, timeouts.quorum_decision_earliest() - head_start});
  }
  return out;
}

}  // namespace o2lab
