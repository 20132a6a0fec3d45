// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which node leads o2dlm's recovery, through the order in which the survivors notice a death.
#pragma once

#include "caseapi/triggers.h"

namespace o2lab {

/// Returns why the lab cannot make this node the master, or an empty string.
std::string recovery_master_error(Lab& lab, const NodeRole& master);
/// Call this before the death. Throws ErrorKind::input if the lab cannot choose a master on this stack.
void prepare_recovery_master(Lab& lab, const NodeRole& master);

/// `master` is one node, NodeRole::all(), or the default role, for which nothing is done.
void announce_death(Lab& lab, TriggerEngine& triggers, int victim, const NodeRole& master);

}  // namespace o2lab
