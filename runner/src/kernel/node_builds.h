// SPDX-License-Identifier: GPL-2.0-or-later
// Builds the kernels and root images of the nodes, and keeps them up to date. If nothing has changed since
// the last build, a call takes about a second. All functions throw the errors of run_build_script().
#pragma once

#include <cstdio>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// Builds a kernel at the user's request, as `make kernel` does. Later updates use the same variables.
void build_kernel(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                  std::FILE* progress);
/// Builds the root image that images/`image`.packages defines, as `make image` does.
void build_image(const fs::path& repository, const std::string& image, const StopFd& stop,
                 std::FILE* progress);

struct KernelUpdate {
  bool needs_all_modules = false;  ///< leave nothing out (kernel-config/lib/minimal.sh)
  bool is_auxiliary = false;       ///< only single cases or nodes use the kernel, so a variant may be minimal
  bool ignores_environment = false;  ///< KERNEL_SRC and SERIES are meant for another kernel
};

/// Builds a kernel or an image if it is missing or out of date, once per process. Does nothing for a copy, or
/// if this installation cannot build it.
void update_kernel(const fs::path& repository, const std::string& kernel, const KernelUpdate& how,
                   const StopFd& stop, std::FILE* progress);
void update_image(const fs::path& repository, const std::string& image, const StopFd& stop,
                  std::FILE* progress);

/// With O2LAB_KEEP_BUILDS set, the updates build only what is missing. keep_existing_builds() sets that
/// variable.
bool keeps_existing_builds();
void keep_existing_builds();

/// False in a bundle and on a remote host, which get finished builds instead of the recipes.
bool has_build_recipes(const fs::path& repository);

}  // namespace o2lab
