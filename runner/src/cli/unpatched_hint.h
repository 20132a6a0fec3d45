// SPDX-License-Identifier: GPL-2.0-or-later
// The default kernel includes this project's bug fixes, so a reproducer for a real bug can pass on it. The
// one-line hints in this file tell the user how to run the reproducer on the unpatched kernel.
#pragma once

#include <string>
#include <vector>

#include "bugs/bug.h"
#include "judge/result.h"
#include "kernel/builds.h"
#include "worker/run_options.h"

namespace o2lab {

/// Returns a hint to try the unpatched kernel, if a script case that the user named on the command line
/// passed every time on a patched kernel. Only the first such script gets a hint. Returns an empty string if
/// there is none.
std::string hint_to_rerun_script_unpatched(const RunOptions& run, const std::vector<std::string>& named,
                                           const std::vector<CaseResult>& results);

/// Returns a hint to try the unpatched kernel, for a bug that did not reproduce on the supposedly buggy
/// kernel `bad`. Returns an empty string if `bad` has no patches besides those that the bug's reproducer
/// needs.
std::string hint_to_rerun_bug_unpatched(const Bug& bug, const KernelBuild& bad);

}  // namespace o2lab
