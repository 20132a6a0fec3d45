// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdio>
#include <string>

#include "base/fd.h"
#include "caseapi/case_spec.h"
#include "kernel/builds.h"

namespace o2lab {

/// Makes sure that a kernel is available, named as for `o2lab run --against`. FLAVOUR must have been built
/// already. For FLAVOUR@NAME and for debian, this builds only the modules. Throws an input error
/// for an invalid name, and an environment error with the remedy if the flavour is not built.
void ensure_kernel_built(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                         std::FILE* say);

/// Returns why running a case on this kernel is pointless; empty if it is not. An expected failure is no
/// reason, as the run may be meant to show it.
std::string lacks(const fs::path& repository, const std::string& kernel, const CaseSpec& spec);

/// Returns the part of the series that the case tests on this kernel; empty if this Linux version has the fix
/// itself.
std::string tested_part(const KernelBuild& kernel, const CaseSpec& spec);

}  // namespace o2lab
