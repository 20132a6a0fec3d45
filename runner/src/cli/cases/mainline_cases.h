// SPDX-License-Identifier: GPL-2.0-or-later
// Lets the cases for the lab's fixes run on kernels without the lab's patches. Such a kernel may have an
// equivalent fix. If it has none, the record of the bug excuses the failure.
#pragma once

#include <vector>

#include "caseapi/case_spec.h"
#include "worker/run_options.h"

namespace o2lab {

/// Returns whether the only part of the series that the case names is that of the general fixes, and a
/// bug.toml names the case.
bool tests_recorded_mainline_bug(const fs::path& repository, const CaseSpec& spec);

/// Returns whether such a case for the flavour debug can use the user's kernel, because that has lockdep.
bool can_use_lockdep_of_run(const RunOptions& run, const CaseSpec& spec);
/// Moves the cases for which can_use_lockdep_of_run() holds to the kernel of the run.
void assign_lockdep_kernel(const RunOptions& run, const std::vector<const RegisteredCase*>& cases);

}  // namespace o2lab
