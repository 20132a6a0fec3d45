// SPDX-License-Identifier: GPL-2.0-or-later
// The option `o2lab run --budget`, which limits the real time of a run.
#pragma once

#include <string>
#include <vector>

#include "cli/duration_option.h"
#include "cli/run_arguments.h"
#include "run/rounds.h"

namespace o2lab {

/// Declares --budget. The time counts from the parsing of the command line.
void add_budget_option(Args& args, RunArguments& options);

/// Sorts the cases by the first pattern that matches each of them.
Rounds::Cases in_order_of_patterns(Rounds::Cases cases, const std::vector<std::string>& patterns);

}  // namespace o2lab
