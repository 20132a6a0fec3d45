// SPDX-License-Identifier: GPL-2.0-or-later
// Finds, in the consoles, the parts of a mount or unmount that fs/dlm performs without dlm_controld.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

/// The longest regular pause is that between two status requests, 1 s.
inline constexpr Duration kMaxDlmPause = 4s;

struct DlmOperation {
  enum class Kind {
    recovery,  ///< on each member, after a node has joined or left
    release,   ///< on the node that has left: it exchanges FINs and closes its connections
  };
  Kind kind = Kind::recovery;
  int node = 0;
  std::string lockspace;
  TimePoint from, to;
};

/// Returns the operations that have completed while no fault was in force and no death awaited its recovery.
std::vector<DlmOperation> find_ordinary_dlm_operations(const std::vector<Event>& timeline);

/// Returns when `peer` stopped sharing the lockspace with the node of `release`, which allows it to answer
/// that node's FIN. Returns nothing if its console does not show that before `until`.
std::optional<TimePoint> find_removal_by_peer(const std::vector<Event>& timeline, const DlmOperation& release,
                                              int peer, TimePoint until);

/// True for an event with which a fault or a death disturbs the cluster.
bool is_disturbance(const Event& event);

}  // namespace o2lab
