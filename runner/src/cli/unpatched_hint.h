// SPDX-License-Identifier: GPL-2.0-or-later
// The default kernel has the lab's fixes, so a reproducer of a real bug can pass on it. These one-line hints
// tell the user how to run it on the unpatched kernel.
#pragma once

#include <string>
#include <vector>

#include "bugs/bug.h"
#include "judge/result.h"
#include "kernel/builds.h"
#include "worker/run_options.h"

namespace o2lab {

/// Returns a hint for the first script that the user named (CaseChoice::named) and that always passed on a
/// patched kernel. Returns an empty string if there is no such script.
std::string hint_for_passed_script(const RunOptions& run, const std::vector<std::string>& named,
                                   const std::vector<CaseResult>& results);

/// Returns a hint for a bug that did not reproduce on the kernel `bad`. Returns an empty string if that
/// kernel has only the bug's own patches.
std::string hint_for_unreproduced_bug(const Bug& bug, const KernelBuild& bad);

}  // namespace o2lab
