// SPDX-License-Identifier: GPL-2.0-or-later
// Kernels that get those of the lab's fixes that fit their source (kernel-config/lib/usable_fixes.sh). Two
// such kernels are compared only with the same fixes, so that a defect of a fix is not blamed on the change.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// The value of FIXES for such a kernel, and the variable with the further fixes that it must leave out.
inline constexpr const char *kUsableFixes = "usable", *kLeaveOutVariable = "LEAVE_OUT";

using FixNumbers = std::set<std::string>;

/// Returns the fixes that the build in this directory lacks; none for any other kind of kernel.
FixNumbers left_out_fixes_of(const fs::path& kernel_dir);
/// Returns the numbers as a value of kLeaveOutVariable.
std::string fix_numbers_text(const FixNumbers& numbers);

/// Builds a kernel without the given fixes, and returns all that it lacks.
using BuildWithoutFixes = std::function<FixNumbers(const FixNumbers&)>;
/// Builds the base, and the change again if necessary, until neither has a fix that the other has had to
/// leave out. `left_out` are those of the built change. Returns those of both.
FixNumbers build_with_same_fixes(FixNumbers left_out, const BuildWithoutFixes& build_base,
                                 const BuildWithoutFixes& build_change);

/// True for the kernels that `o2lab try` builds with the fixes, beside its unpatched base.
bool is_try_kernel_with_fixes(const std::string& kernel);

}  // namespace o2lab
