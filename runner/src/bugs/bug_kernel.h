// SPDX-License-Identifier: GPL-2.0-or-later
// Adapts the good and the bad kernel of a bug to the --kernel option of `o2lab repro`, which may select
// Debian's unpatched kernel.
#pragma once

#include <string>

#include "bugs/bug.h"

namespace o2lab {

/// Returns whether `o2lab repro ID --kernel KERNEL` can run the bug. That is the case if bug.toml lists the
/// kernel, or if the kernel is Debian's unpatched one and bug.toml lists a kernel with Debian's
/// configuration. Every bug can run on a custom kernel.
bool can_run_on(const Bug& bug, const std::string& kernel);

/// Returns a copy of the bug whose good and bad kernels are adapted to the value of --kernel. If that value
/// is debian or debian-VERSION, both kernels get only the patches that bug.toml lists, and neither
/// kernel-config/fixes nor the membership patch series. The good kernel keeps those only if it would
/// otherwise equal the bad kernel.
Bug adapt_bug_to_kernel(Bug bug, const std::string& kernel);

/// Returns the value of the Make variable KERNEL that builds `bug_kernel`, which is the good or the bad
/// kernel of `bug`. `bug` must come from adapt_bug_to_kernel().
std::string kernel_make_variable_value(const Bug& bug, const BugKernel& bug_kernel,
                                       const std::string& kernel);

/// True if the bad and the good kernel are two versions of Debian's kernel without patches. They need no
/// source, which the lab cannot build for every version. `bug` is a result of adapt_bug_to_kernel().
bool compares_binary_kernels(const Bug& bug, const std::string& kernel);

}  // namespace o2lab
