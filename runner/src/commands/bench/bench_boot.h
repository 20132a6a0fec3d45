// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "worker/manual_lab.h"

namespace o2lab {

/// Spec for `nodes` nodes that only boot.
CaseSpec booted_spec(int nodes);

/// Boots nodes and waits until each has answered a command. `seconds`: time from requesting the first node
/// until then.
Cluster& boot_until_answered(ManualLab& lab, int nodes, double& seconds);

}  // namespace o2lab
