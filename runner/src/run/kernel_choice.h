// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that a kernel is available and that it suits a case.
#pragma once

#include <cstdio>
#include <string>

#include "base/fd.h"
#include "caseapi/case_spec.h"
#include "kernel/builds.h"

namespace o2lab {

/// Calls update_kernel(). Throws ErrorKind::input for an invalid name, and ErrorKind::environment if the
/// kernel is still missing.
void ensure_kernel_built(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                         std::FILE* progress);

/// Returns why running a case on this kernel is pointless; empty if it is not. An expected failure is not
/// such a reason, because the purpose of the run may be to reproduce that failure.
std::string unsuitable_kernel_reason(const fs::path& repository, const std::string& kernel,
                                     const CaseSpec& spec);

/// Returns the part of the series that the case tests on this kernel; empty if this Linux version already has
/// the fix.
std::string tested_part(const KernelBuild& kernel, const CaseSpec& spec);

/// Returns why the case cannot run if the kernel lacks its file system; otherwise an empty string.
std::string file_system_skip_reason(const KernelBuild& kernel, const CaseSpec& spec);

/// Returns the part of the series without which the case cannot start, or an empty string.
std::string required_part(const CaseSpec& spec);

}  // namespace o2lab
