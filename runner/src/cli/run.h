// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "cli/options.h"
#include "run/labs.h"

namespace o2lab {

/// `o2lab run`.
int run_cases(const Options& options, const StopFd& stop);
/// `o2lab run --against`.
int run_against(const Options& options, const StopFd& stop);
/// How many labs both have, and how long a case may take.
Labs::Limits limits_of(const Options& options);

}  // namespace o2lab
