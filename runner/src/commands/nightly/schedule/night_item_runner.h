// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the items of a configuration whose kind is not `cases`.
#pragma once

#include "commands/nightly/night.h"

namespace o2lab {

/// Runs the due items of this shard in parallel, each with its output in a log.
void run_due_items(Night& night, const Configuration& row);

}  // namespace o2lab
