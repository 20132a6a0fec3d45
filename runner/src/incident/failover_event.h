// SPDX-License-Identifier: GPL-2.0-or-later
// A step in the handling of a node's death, in a form that is the same for all stacks and sources of logs.
#pragma once

#include <optional>
#include <string>

#include "base/clock.h"

namespace o2lab {

struct FailoverEvent {
  enum class Kind {
    fence_requested,
    fence_confirmed,
    node_down,
    node_up,
    member_removed,  ///< fs/dlm: both node_down and lock_recovery_began
    lock_recovery_began,
    lock_recovery_ended,
    replay_began,
    replay_ended,
    operation_completed,
  };
  Kind kind = Kind::node_down;
  std::optional<int> peer = {};  ///< the node that the event is about, if the event names it
  std::string volume = {};       ///< the lock domain, the lockspace, the device or the name of the volume
  int journal = 0;               ///< the slot or jid of a replay
  int observer = 0;              ///< the node that has logged the event
  Duration at{};
  Duration waited{};            ///< how long a completed operation has taken
  bool is_single_call = false;  ///< false for a command, which may be slow by itself
  std::string text = {};        ///< for IncidentPhase::evidence
};

}  // namespace o2lab
