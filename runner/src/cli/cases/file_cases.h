// SPDX-License-Identifier: GPL-2.0-or-later
// The selections files and fixes. Their cases omit steps for known bugs, or fail as expected, so they check
// much more on a kernel with the lab's fixes.
#pragma once

#include <string>

#include "caseapi/case_spec.h"

namespace o2lab {

/// True for the cases in cases/fs, which include the fuzzer's, and for their variants.
bool is_file_case(const RegisteredCase& one);

/// True for the file cases, and for the reproducers that pass with one of the lab's fixes. All cases must be
/// loaded before the first call.
bool is_in_selection_fixes(const RegisteredCase& one);

}  // namespace o2lab
