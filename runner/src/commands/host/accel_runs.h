// SPDX-License-Identifier: GPL-2.0-or-later
// The second half of `o2lab doctor --compare`: runs cases under both accelerators, and stores whether the
// host may use KVM for all cases.
#pragma once

#include <string>
#include <vector>

#include "worker/run_options.h"

namespace o2lab {

/// Without `patterns`, the default selection runs; only its result is stored. `jobs` is 0 for auto. Returns 0
/// if KVM is better, and 1 if not. Throws ErrorKind::environment if the runs are inconclusive.
int run_under_both_accelerators(const RunOptions& options, const std::vector<std::string>& patterns, int jobs,
                                const StopFd& stop);

}  // namespace o2lab
