// SPDX-License-Identifier: GPL-2.0-or-later
// Determines the cause of a node's death.
#pragma once

#include <functional>
#include <vector>

#include "cluster/node.h"
#include "judge/fence_oracle.h"
#include "judge/fencing/sbd_record.h"

namespace o2lab {

/// Determines why a node stopped, from its last kernel messages and from whether the host or a watchdog
/// stopped it.
Death classify_node_death(const NodeGone& gone);

/// Determines why a node stopped, and also recognises fencing by sbd. If a node restarts, powers off or
/// panics by itself after reading a matching sbd message, that message is the cause. `since` is the node's
/// power-on time. The callback `messages` returns the sbd messages, and is called only if the node stopped by
/// itself.
Death classify_node_death(const NodeGone& gone, TimePoint since,
                          const std::function<std::vector<SbdMessage>()>& messages);

/// If the power switch is executing a request to fence the dead node, adds the requester to Death::detail.
/// `events` are those of the node since it was powered on, oldest first.
void name_fence_requester(Death& death, const std::vector<Event>& events);

}  // namespace o2lab
