// SPDX-License-Identifier: GPL-2.0-or-later
// Turns whatever a user writes for a kernel into the name of a kernel.
#pragma once

#include <string>
#include <vector>

#include "kernel/kernel_ref.h"

namespace o2lab {

/// Returns the kernel for a name, a Debian version, or paths: a source tree or tarball, a built tree,
/// packages, or an image with its modules. Several paths are separated by commas or spaces, or given as a
/// wildcard. Relative paths start at `directory`. Throws ErrorKind::input if a path does not exist. A name is
/// not checked.
KernelRef resolve_kernel_argument(const std::string& text, const fs::path& directory = ".");

struct KernelSource {
  fs::path path;          ///< a tree or a tarball; empty for a name or a package
  bool is_built = false;  ///< the user has compiled the kernel
};
KernelSource source_of_kernel_argument(const std::string& text);

/// Joins the packages that follow --kernel, --baseline or the command build into one value, because the shell
/// expands *.deb.
void join_package_arguments(std::vector<std::string>& arguments);

}  // namespace o2lab
