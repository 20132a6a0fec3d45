// SPDX-License-Identifier: GPL-2.0-or-later
// The names by which users choose a kernel: FLAVOUR, FLAVOUR@NAME (kernel-config/variant.sh), and debian or
// debian-VERSION for Debian's unpatched kernel. Each is also the name of a link in build/kernel.
#pragma once

#include <string>

#include "kernel/builds.h"

namespace o2lab {

/// The Linux version of the name `debian`; default_version in kernel-config/lib/common.sh.
inline constexpr const char* kDefaultDebianVersion = "6.12";

/// "7.3" for debian-7.3, kDefaultDebianVersion for debian; empty for any other name.
std::string debian_version_of(const std::string& name);
inline bool is_debian_name(const std::string& name) {
  return !debian_version_of(name).empty();
}
/// The name of Debian's unpatched kernel of this Linux version.
std::string debian_name_for(const std::string& version);

/// True for the kernels that a command builds when it needs them, because that compiles only modules.
bool is_built_on_demand(const std::string& name);
/// The kernel that "@NAME" (`variant`) means for a node of a case that runs on `kernel`.
std::string variant_of(const std::string& kernel, const std::string& variant);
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
