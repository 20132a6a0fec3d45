// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the results of a run in KTAP, the kernel's format for test results.
#pragma once

#include <string>

#include "judge/result.h"

namespace o2lab {

/// Returns the contents of results.ktap in KTAP version 1 (Documentation/dev-tools/ktap.rst). Each suite is a
/// top-level test with its cases as subtests. A suite fails if any of its cases fails, and is SKIP if all its
/// cases were skipped. A case that timed out has the directive TIMEOUT, and a case with an infrastructure
/// error has the directive ERROR.
std::string results_as_ktap(const RunResult& run);

}  // namespace o2lab
