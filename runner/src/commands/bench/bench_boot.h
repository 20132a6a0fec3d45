// SPDX-License-Identifier: GPL-2.0-or-later
// Boots nodes and times the boot, for several benchmarks.
#pragma once

#include "worker/manual_lab.h"

namespace o2lab {

/// Returns a spec for `nodes` nodes that boot without forming a cluster.
CaseSpec boot_only_case_spec(int nodes);

/// Boots `nodes` nodes and runs `true` on each over SSH. Sets `seconds` to the time from the request to start
/// the first node until the command has completed on all nodes.
Cluster& boot_nodes_and_time_first_command(ManualLab& lab, int nodes, double& seconds);

}  // namespace o2lab
