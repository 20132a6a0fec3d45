// SPDX-License-Identifier: GPL-2.0-or-later
// Records in a result what the case has omitted for known bugs, and which fixes its kernel lacks.
#pragma once

#include "bugs/known_bug_policy.h"
#include "judge/result.h"

namespace o2lab {

/// Counts the steps that avoid_known_bug() has named in the metrics. The names stay only if the policy lists
/// them.
void count_omitted_steps(CaseResult& result, const KnownBugPolicy& policy);

/// Counts the fixes that the build of `kernel` was to apply and has left out, unless the source has them.
void count_left_out_fixes(CaseResult& result, const KernelBuild& kernel);

}  // namespace o2lab
