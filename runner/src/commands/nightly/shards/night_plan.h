// SPDX-License-Identifier: GPL-2.0-or-later
// A night whose table and shards come from the plan.json in its directory. It runs on the builds of the
// checkout, and its results are also merged into one run directory. night.sh and night-latest.sh use this.
#pragma once

#include "commands/nightly/night.h"

namespace o2lab {

/// Writes a plan with one shard for LEGS and the patterns.
void create_plan(Night& night, const fs::path& file);

/// Sets the table to the legs of the plan, and writes their items. Several shards may do this at once.
void load_plan(Night& night);

/// True if the kernels, the image or the cases have changed, so that the night cannot continue.
bool is_plan_outdated(Night& night);

/// Returns 1 if a case of night.shard has failed or has no result, 4 if none has a verdict, and otherwise 0.
int exit_code_of_planned_shard(const Night& night);

/// Returns the exit code of the merged run.
int merge_planned_runs(Night& night);

}  // namespace o2lab
