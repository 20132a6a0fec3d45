// SPDX-License-Identifier: GPL-2.0-or-later
// Remembers from what the user has asked to build each kernel, so that a run can bring the kernel up to date.
// kernel-config/lib/result.sh writes the same files: build/requests/NAME and build/default-kernel.
#pragma once

#include <string>

#include "kernel/build_script.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

/// In the request for a binary kernel, this variable has the paths, separated by tabs.
inline constexpr const char* kKernelFilesVariable = "FILES";

/// Returns the value of an environment variable; empty if it is not set.
std::string build_variable(const char* name);

/// Reads and writes build/requests/NAME. A missing file has no variables.
BuildVariables read_build_request(const fs::path& repository, const std::string& name);
void write_build_request(const fs::path& repository, const std::string& name, const BuildVariables& request);

/// Defines a kernel for this process and its children. Nothing is written until the kernel is built.
void define_kernel(const KernelRef& kernel, BuildVariables request);

/// Returns the variables of kernel-config/build.sh for a kernel without a variant. The result is empty if the
/// way to build it is unknown, as for the temporary kernels of `o2lab bisect`.
BuildVariables requested_variables(const fs::path& repository, const KernelRef& kernel);
/// Like requested_variables(), but the variables of kernel_request() take precedence.
BuildVariables effective_variables(const fs::path& repository, const KernelRef& kernel);
/// Stores requested_variables(), so that a build with other variables does not change them.
void preserve_build_request(const fs::path& repository, const KernelRef& kernel);

/// Returns "6.1" for debian-6.1.0-18-amd64 if kernel-config/versions has that version; otherwise nothing.
std::string recorded_linux_version_of(const fs::path& repository, const KernelRef& kernel);
/// Returns the source of the request for a binary kernel. Throws ErrorKind::input unless it is a built tree.
fs::path source_of_built_tree(const BuildVariables& request);

/// Returns the kernel that the user's last build has made the default; empty if there is none.
std::string recorded_default_kernel(const fs::path& repository);
void record_default_kernel(const fs::path& repository, const KernelRef& kernel);

/// True if a kernel or image is a copy instead of a link into the cache. Bundles, CI shards and remote hosts
/// have copies, which must not be rebuilt.
bool is_copied_build(const fs::path& link);

}  // namespace o2lab
