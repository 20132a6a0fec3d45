// SPDX-License-Identifier: GPL-2.0-or-later
// The entry points of `o2lab run`.
#pragma once

#include "cli/run_arguments.h"

namespace o2lab {

int run_cases(const RunArguments& options, const StopFd& stop);
/// Implements `o2lab run --json`.
int run_cases_printing_json(RunArguments options, const StopFd& stop);
/// Implements `o2lab run --baseline`.
int run_against(const RunArguments& given, const StopFd& stop);
/// Calls build_for_cases(), except for a resumed or planned run, which must use the builds that it has
/// recorded.
void build_for_arguments(const RunArguments& options, const StopFd& stop);

}  // namespace o2lab
