// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which known failures apply to the kernels and cases of `o2lab run`.
#pragma once

#include "bugs/expected_failures.h"
#include "cli/run.h"
#include "kernel/builds.h"

namespace o2lab {

/// Returns the entries of the file given by --expected. Without that option, returns the entries of
/// cases/expected.toml and the bugs in cases/bugs. These defaults do not apply to a case that the user named
/// in full and runs on their own kernel.
ExpectedFailures known_failures_of(const RunArguments& options);

/// Splits `bugs` by whether this kernel is known to have them. Each bug must have a fix in
/// kernel-config/fixes. The result is empty for a kernel with any patch.
ExpectedFailures::UnfixedBugs unfixed_bugs_of(const KernelBuild& kernel, const std::vector<Bug>& bugs);

/// True if the kernel was built from the user's tree or tarball, or with patches of the user.
bool is_own_kernel(const KernelBuild& kernel);

}  // namespace o2lab
