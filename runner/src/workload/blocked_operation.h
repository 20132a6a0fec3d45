// SPDX-License-Identifier: GPL-2.0-or-later
// Records when an operation of a workload completes after a long wait, which ends a failover for its user.
#pragma once

#include <string>

#include "cluster/node.h"

namespace o2lab {

/// Shorter operations are ordinary under emulation.
inline constexpr Duration kMinBlockedTime = 1s;

inline void log_if_blocked(Node& node, const std::string& operation, TimePoint began, TimePoint ended) {
  if (ended - began >= kMinBlockedTime)
    node.events().add(ended, node.number(), event_type::kOperationUnblocked,
                      {{"operation", operation}, {"ms", (ended - began) / 1ms}});
}

}  // namespace o2lab
