// SPDX-License-Identifier: GPL-2.0-or-later
// Fits the cases of a run without patterns to the user's kernel.
#pragma once

#include "commands/run/run.h"

namespace o2lab {

/// If the user names no case, the selection depends on what the kernel can do and on what the user has
/// changed in it. Only the build shows that, so this function may build the kernel.
void fit_default_selection_to_kernel(RunArguments& options, const StopFd& stop);

}  // namespace o2lab
