// SPDX-License-Identifier: GPL-2.0-or-later
// Adapts the good and the bad kernel of a bug to the --kernel option of `o2lab repro`, which may select
// Debian's unpatched kernel.
#pragma once

#include <string>

#include "bugs/bug.h"

namespace o2lab {

/// Returns whether `o2lab repro ID --kernel KERNEL` can run the bug. That is the case if bug.toml lists the
/// kernel, or if the kernel is Debian's unpatched one and bug.toml lists a kernel with Debian's
/// configuration.
bool can_run_on(const Bug& bug, const std::string& kernel);

/// Returns the bug with its good and bad kernels adapted to `kernel`. For debian or debian-VERSION, both get
/// only their own `patches`. The exception is a good kernel that needs the fixes or the membership patch
/// series in order to differ from the bad kernel.
Bug bug_on_kernel(Bug bug, const std::string& kernel);

/// Returns the value of the Make variable KERNEL that builds `side`. `side` is the good or the bad kernel of
/// a result of bug_on_kernel().
std::string build_name_of(const Bug& bug, const BugKernel& side, const std::string& kernel);

}  // namespace o2lab
