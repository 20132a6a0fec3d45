// SPDX-License-Identifier: GPL-2.0-or-later
// The two kernels of a bug on the kernel that `o2lab repro` was asked for, which may be Debian's unpatched
// one.
#pragma once

#include <string>

#include "bugs/bug.h"

namespace o2lab {

/// Whether `o2lab repro ID --kernel KERNEL` can run the bug: bug.toml names the kernel, or the kernel is
/// Debian's unpatched one and bug.toml names one with Debian's configuration.
bool can_run_on(const Bug& bug, const std::string& kernel);

/// The bug as it runs on `kernel`. On debian or debian-VERSION, both sides have only their own `patches`. The
/// exception is a good side that needs the fixes or the series to differ from the bad one.
Bug bug_on_kernel(Bug bug, const std::string& kernel);

/// The value of KERNEL that builds `side`, which is the good or the bad kernel of a bug_on_kernel().
std::string build_name_of(const Bug& bug, const BugKernel& side, const std::string& kernel);

}  // namespace o2lab
