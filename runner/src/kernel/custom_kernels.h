// SPDX-License-Identifier: GPL-2.0-or-later
// Kernels with options that a case requests. kernel-config/custom/config.sh configures them.
#pragma once

#include <cstdio>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kernel/builds.h"

namespace o2lab {

/// Values of kernel options, by name with CONFIG_.
using KernelOptions = std::map<std::string, std::string>;

/// Returns "needs CONFIG_X=y, but the kernel K has n" for the first option that has another value in this
/// build. Returns an empty string if there is none.
std::string unmet_option_reason(const KernelBuild& kernel, const KernelOptions& options);
/// Returns why the kernel cannot use this many CPUs; empty if it can.
std::string too_many_cpus_reason(const KernelBuild& kernel, int cpus);

/// Returns the name of a kernel that is like `kernel` and has these options. That is `kernel` itself if it is
/// built and has them. Otherwise this function builds the flavour custom-HASH, with `modules` as well, and
/// returns it with the variant of `kernel`. The caller builds that variant. The flavour lab takes the place
/// of stock and debian, which cannot be configured.
std::string build_kernel_with_options(const fs::path& repository, const std::string& kernel,
                                      const KernelOptions& options, const std::set<std::string>& modules,
                                      const StopFd& stop, std::FILE* progress);

/// Like build_kernel_with_options(), but always builds the flavour custom-HASH.
std::string build_custom_kernel(const fs::path& repository, const std::string& kernel,
                                const KernelOptions& options, const std::set<std::string>& modules,
                                const StopFd& stop, std::FILE* progress);

}  // namespace o2lab
