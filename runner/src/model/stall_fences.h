// SPDX-License-Identifier: GPL-2.0-or-later
// The fences that o2cb with disk heartbeat may decide while a task is parked or a message is held.
#pragma once

#include <vector>

#include "base/node_numbers.h"
#include "model/timeouts.h"

namespace o2lab {

struct PossibleFence {
  int node = 0;
  bool is_by_quorum = false;  ///< or else by the write timeout
  Duration earliest{};        ///< from the start of the stall, which must last that long

  bool operator==(const PossibleFence&) const = default;
};

/// With a `peer`, the connection between `node` and `peer` stalls. With 0, any task of `node` stalls, which
/// may stop its heartbeat or all of its connections. One other node may leave or die meanwhile.
std::vector<PossibleFence> fences_during_stall(const O2cbTimeouts& timeouts,
                                               const std::set<int>& heartbeating, int node, int peer,
                                               const NodeNumbers& numbers = {});

}  // namespace o2lab
