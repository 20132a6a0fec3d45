// SPDX-License-Identifier: GPL-2.0-or-later
// How a command allows for known bugs.
#pragma once

#include <optional>

#include "kernel/builds.h"

namespace o2lab {

struct KnownBugPolicy {
  bool is_strict = false;  ///< every kernel counts as having all of the lab's fixes
  /// Only the bugs that this kernel may have are known, so that any other bug is a difference.
  std::optional<KernelBuild> reference = {};
  /// Cases omit the steps for the bugs of this kernel, instead of those of their nodes. Both sides of a
  /// comparison must run the same steps.
  std::optional<KernelBuild> kernel_for_steps = {};
  bool has_swapped_modules = false;  ///< the nodes run the modules of `kernel_for_steps`
  /// False for a bisection. Lockdep reports only once, so a pass after a known report may hide the sought
  /// one.
  bool tolerates_lockdep_reports = true;
  /// --known-bugs verify: a case reports each omitted or restored step as a metric with kOmittedStepPrefix.
  bool lists_omitted_steps = false;
  std::string restored_step = {};  ///< the step that runs although the kernel may have its bug
  /// The steps for bugs without a fix run too. They fail on every kernel, so only `o2lab run` sets this.
  bool omits_no_step = false;
};

inline constexpr std::string_view kOmittedStepPrefix = "omitted ";

}  // namespace o2lab
