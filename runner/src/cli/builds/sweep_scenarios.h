// SPDX-License-Identifier: GPL-2.0-or-later
// Prepares the scenarios of a sweep, for the commands that run one.
#pragma once

#include "cli/cases/selection.h"
#include "sweep/sweep_state.h"

namespace o2lab {

/// Builds what the chosen scenarios need, and registers the case Sweep.NAME for each that can run. For parks,
/// the cases get the module o2sleep. If the kernel cannot support that, a warning says so.
std::vector<CaseSpec> prepare_sweep_scenarios(RunOptions& run, const CaseChoice& choice,
                                              const SweepSettings& settings, const StopFd& stop);

}  // namespace o2lab
