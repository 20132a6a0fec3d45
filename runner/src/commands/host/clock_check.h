// SPDX-License-Identifier: GPL-2.0-or-later
// Checks on two nodes that the lab's clock works under this host's KVM.
#pragma once

#include <string>
#include <vector>

#include "worker/run_options.h"

namespace o2lab {

struct ClockCheck {
  std::string name;
  bool passed = false;
  std::string text;  ///< what was measured
};

/// Boots the nodes, whose kernel and image must be built. An error of the lab is a failed check, unless the
/// host lacks a resource or the user has interrupted the checks: then it is thrown.
std::vector<ClockCheck> check_clock_under_kvm(RunOptions options, const StopFd& stop);

}  // namespace o2lab
