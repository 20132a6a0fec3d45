// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which known failures apply to the kernels and cases of `o2lab run`.
#pragma once

#include "bugs/expected_failures.h"
#include "cli/run.h"
#include "kernel/builds.h"

namespace o2lab {

/// The entries of the file that --expected names. Without that option, those of cases/expected.toml and the
/// bugs of cases/bugs; these do not apply to a case that the user named in full on their own kernel.
ExpectedFailures known_failures_of(const RunArguments& options);

/// Sorts `bugs`, each of which has a fix in kernel-config/fixes, by whether this kernel is known to have
/// them. A kernel with any patch has none.
ExpectedFailures::UnfixedBugs unfixed_bugs_of(const KernelBuild& kernel, const std::vector<Bug>& bugs);

/// True if the kernel was built from the user's tree or tarball, or with patches of the user.
bool is_own_kernel(const KernelBuild& kernel);

}  // namespace o2lab
