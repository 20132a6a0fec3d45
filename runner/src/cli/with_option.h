// SPDX-License-Identifier: GPL-2.0-or-later
// The option --with and the variable WITH, which add to the kernel of a command (kernel/kernel_additions.h).
#pragma once

#include <set>
#include <string>

#include "cli/args.h"
#include "kernel/kernel_additions.h"

namespace o2lab {

inline constexpr const char* kWithOptionHelp =
    "Add to the kernel, separated by commas: lockdep or kasan; fixes, for those of the lab's fixes that apply and compile; membership, for the fixes and the membership series";

/// Declares --with, and returns its value before the arguments are parsed. WITH counts unless one of the
/// options gives the command a finished kernel.
KernelAdditions add_with_option(Args& args, std::set<std::string> overriding_options = {});

/// Declares --with, and turns it into a part of --kernel and --baseline, such as ~/linux+lockdep. The stored
/// command line then names the kernel, like that of apply_kernel_variable(), which must be called before.
void add_with_option_to_kernel(Args& args, const std::string& default_kernel,
                               std::set<std::string> overriding_options = {}, bool baseline_is_flag = false);

/// Returns what a user would write for this kernel with the additions. Throws ErrorKind::input.
std::string kernel_argument_with(const std::string& text, const KernelAdditions& additions);

}  // namespace o2lab
