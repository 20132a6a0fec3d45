// SPDX-License-Identifier: GPL-2.0-or-later
// Builds and runs the configurations of a night, until its time is up. Each configuration is a task, which
// begins to build when the previous one has got its first lab.
#pragma once

#include "base/error.h"
#include "commands/nightly/night.h"

namespace o2lab {

/// An error of the main configuration. The night can be continued after it.
using MainError = std::optional<Error>;

/// Builds all configurations that have items.
MainError build_night(Night& night);
/// Runs the share of night.shard. A night on one host also builds, and investigates new failures.
MainError run_night_shard(Night& night);
/// Investigates the new failures of all shards.
void investigate_night(Night& night);

}  // namespace o2lab
