// SPDX-License-Identifier: GPL-2.0-or-later
// Boots nodes and times the boot, for several benchmarks.
#pragma once

#include "worker/manual_lab.h"

namespace o2lab {

/// Returns a spec for `nodes` nodes that boot without forming a cluster.
CaseSpec booted_spec(int nodes);

/// Boots nodes and waits until each has answered a command. Sets `seconds` to the time from requesting the
/// first node until the last answer.
Cluster& boot_until_answered(ManualLab& lab, int nodes, double& seconds);

}  // namespace o2lab
