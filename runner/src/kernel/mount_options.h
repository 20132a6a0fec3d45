// SPDX-License-Identifier: GPL-2.0-or-later
// Finds misspelt mount options without booting the kernel.
#pragma once

#include <string>
#include <vector>

#include "kernel/builds.h"

namespace o2lab {

/// Returns an error for the first option whose name is neither generic nor a string in the modules of the
/// kernel; empty if there is none. A fixed list would refuse the options that a user's patches add. Values
/// are not checked.
std::string unknown_mount_option_error(const KernelBuild& kernel, const std::vector<std::string>& options);

}  // namespace o2lab
