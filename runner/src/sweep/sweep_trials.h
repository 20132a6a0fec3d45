// SPDX-License-Identifier: GPL-2.0-or-later
// The cases that the workers of `o2lab sweep` run: a scenario that is recorded, or that has a point armed.
#pragma once

#include "caseapi/case_spec.h"

namespace o2lab {

/// Registers Sweep.NAME for the scenario SUITE.NAME. Call it before the workers start.
void register_sweep_case(const RegisteredCase& scenario);

/// Returns the file with the input of a trial: "scenario", and either "point", or "all" and
/// "recovery_master". A recording adds "points" and "events".
fs::path sweep_trial_file(const fs::path& run_dir, uint64_t trial_seed);

}  // namespace o2lab
