// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab nightly fixed`: runs the legs of a plan.json and merges them, for night.sh and night-latest.sh.
// Those scripts describe the arguments.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

int run_fixed_plan(const std::vector<std::string>& arguments, const StopFd& stop);

}  // namespace o2lab
