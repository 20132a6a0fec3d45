// SPDX-License-Identifier: GPL-2.0-or-later
// The built-in scenarios of `o2lab sweep`. cases/faults/sweep.cc registers them as cases.
#pragma once

namespace o2lab {

class Lab;

inline constexpr const char* kScenarioSuite = "Scenario";

/// These need at least three nodes.
void mount_scenario(Lab& lab);
void unmount_scenario(Lab& lab);
void lock_scenario(Lab& lab);
void names_scenario(Lab& lab);
void rejoin_scenario(Lab& lab);
/// Needs three nodes, and five on corosync.
void replay_scenario(Lab& lab);
/// Needs four nodes. On corosync it needs five, to keep the quorum after two deaths.
void recovery_scenario(Lab& lab);

}  // namespace o2lab
