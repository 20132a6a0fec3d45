// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "stack/stack.h"

namespace o2lab {

/// The stack dlm on running nodes, whoever starts its daemon. `fencing`: the longest time from corosync's
/// loss of a node until dlm_controld knows it fenced.
std::unique_ptr<ClusterStack> make_dlm_stack(const StackParts& parts, Duration fencing);

/// Its steps begin with the one that starts corosync.
StackRow dlm_stack();

}  // namespace o2lab
