// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster stack "dlm". The stack "controld" reuses its parts.
#pragma once

#include "stack/stack.h"

namespace o2lab {

/// Returns the ClusterStack for nodes that run dlm_controld, whether the lab or Pacemaker started it.
/// `fencing` is the maximum time from corosync's loss of a node until dlm_controld knows that the node is
/// fenced.
std::unique_ptr<ClusterStack> make_dlm_stack(const StackParts& parts, Duration fencing);

/// Returns the description of the cluster stack "dlm". The first of its startup steps starts corosync.
StackRow dlm_stack();

}  // namespace o2lab
