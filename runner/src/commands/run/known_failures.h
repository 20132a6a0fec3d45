// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which known failures apply to the kernels and cases of `o2lab run`.
#pragma once

#include "bugs/expected_failures.h"
#include "cli/run_arguments.h"
#include "kernel/builds.h"

namespace o2lab {

/// Returns the failures that are expected in this run: those listed in the file given by --expected, or by
/// default those in cases/expected.toml and cases/bugs. The default lists do not apply to a case that the
/// user selects by its full name and runs on a user-supplied kernel.
ExpectedFailures expected_failures_for_run(const RunArguments& options);

/// Splits `bugs` into those that `kernel` is known to have and those that it may have. Each bug must have a
/// fix in kernel-config/fixes. Both lists are empty if `kernel` was built with any patch.
ExpectedFailures::UnfixedBugs unfixed_bugs_of(const KernelBuild& kernel, const std::vector<Bug>& bugs);

/// True if the kernel was built from the user's tree or tarball, or with patches of the user.
bool is_user_supplied_kernel(const KernelBuild& kernel);

}  // namespace o2lab
