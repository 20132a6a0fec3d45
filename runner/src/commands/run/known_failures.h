// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which known failures apply to the kernels and cases of `o2lab run`.
#pragma once

#include "bugs/expected_failures.h"
#include "cli/run_arguments.h"

namespace o2lab {

/// Returns the failures that are expected in this run: those listed in the file given by --known-failures, or
/// by default those in cases/expected.toml and cases/bugs. The default lists do not apply to a reproducer
/// that the user selects by its full name and runs on a user-supplied kernel.
ExpectedFailures expected_failures_for_run(const RunArguments& options);

}  // namespace o2lab
