// SPDX-License-Identifier: GPL-2.0-or-later
// Relates the name of a kernel (kernel_ref.h) to what has been built, and to what can be built.
#pragma once

#include <string>

#include "kernel/builds.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

/// The name of the kernel that has the source and flavour of `build`, and no patch.
std::string unpatched_name_of(const KernelBuild& build);
/// Whether `name` in a user's file means this build. Besides the name of the build, debian-VERSION means any
/// unpatched stock build of that version, and stock@none means every debian-VERSION.
bool names_kernel(const std::string& name, const KernelBuild& build);

/// Returns why no kernel can have this name, with the remedy; empty if one can, built or not. Unlike
/// flavour_problem(), it also checks the NAME of FLAVOUR@NAME. It knows a KERNEL_LINK name, or a named part
/// of a user's series, only after that kernel has been built.
std::string kernel_name_error(const fs::path& repository, const std::string& name);

}  // namespace o2lab
