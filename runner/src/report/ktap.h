// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the results of a run in KTAP, the kernel's format for test results.
#pragma once

#include <string>

#include "judge/result.h"

namespace o2lab {

/// Returns results.ktap: KTAP version 1 (Documentation/dev-tools/ktap.rst) with one level of subtests for the
/// suites. A suite fails if any of its cases fails, and is SKIP if all were skipped. Cases with class TIMEOUT
/// have the directive TIMEOUT, errors ERROR.
std::string ktap(const RunResult& run);

}  // namespace o2lab
