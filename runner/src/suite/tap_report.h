// SPDX-License-Identifier: GPL-2.0-or-later
// Parses test results in the Test Anything Protocol (TAP) and the kernel's KTAP.
#pragma once

#include <string_view>

#include "suite/test_result.h"

namespace o2lab {

/// Reads the tests from output in TAP (version 12 to 14) or KTAP. Tests of a subtest are named
/// "subtest/test". Other lines are ignored. Output without a version line, a plan or a numbered test is not
/// TAP and yields an empty report.
TestReport read_tap(std::string_view output);

}  // namespace o2lab
