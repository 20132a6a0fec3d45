// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "cli/selection.h"

namespace o2lab {

/// Throws an environment error if this host cannot run nodes; then calls build_for_run().
void make_ready(const RunOptions& run, const StopFd& stop, const std::string& image = "default");

/// For an installed program: builds the kernel and the image of the run if they are missing or old. In a
/// checkout, make does this.
void build_for_run(const RunOptions& run, const StopFd& stop, const std::string& image = "default");

/// Builds Debian's unpatched kernels that the selected cases name. An installed program also builds their
/// further kernels and images that take seconds.
/// Those are variants of the run's kernel, and new versions of what was built before. Without the others,
/// cases are skipped.
void build_for_cases(const RunOptions& run, const CaseChoice& cases, const StopFd& stop);

}  // namespace o2lab
