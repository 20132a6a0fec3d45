// SPDX-License-Identifier: GPL-2.0-or-later
// The rule by which a node with disk heartbeat decides whether it may stay up after it has lost connections.
#pragma once

#include <set>

#include "base/node_numbers.h"

namespace o2lab {

struct QuorumDecision {
  bool fences = false;
  int connected = 0;
  int heartbeating = 0;
  int lowest = 0;  ///< the heartbeating node with the lowest number

  bool is_tie() const { return connected * 2 == heartbeating; }
  bool operator==(const QuorumDecision&) const = default;
};

/// A heartbeating node stays up if it is connected to more than half of the heartbeating nodes, or to exactly
/// half of them including the lowest. `connected` includes `node`.
inline QuorumDecision decide_quorum(int node, const std::set<int>& heartbeating,
                                    const std::set<int>& connected, const NodeNumbers& numbers = {}) {
  QuorumDecision out{.connected = static_cast<int>(connected.size()),
                     .heartbeating = static_cast<int>(heartbeating.size())};
  if (!heartbeating.contains(node)) return out;
  out.lowest = numbers.lowest_of(heartbeating);
  out.fences = out.is_tie() ? !connected.contains(out.lowest) : out.connected * 2 < out.heartbeating;
  return out;
}

}  // namespace o2lab
