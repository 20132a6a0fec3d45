// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the output of Perl's `prove` test harness.
#pragma once

#include <string_view>

#include "suite/test_result.h"

namespace o2lab {

/// Each test program counts as one test. The text of a failed test includes its failed lines if `prove` ran
/// with -f or -v. Returns an empty report if the output is not from `prove`.
TestReport parse_perl_prove_output(std::string_view output);

}  // namespace o2lab
