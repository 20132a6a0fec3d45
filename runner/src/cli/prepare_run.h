// SPDX-License-Identifier: GPL-2.0-or-later
// Prepares a run: checks the host, and builds the kernels and images that are missing.
#pragma once

#include "cli/selection.h"

namespace o2lab {

/// Throws ErrorKind::environment if this host cannot run nodes. Then calls build_for_run().
void prepare_run(const RunOptions& run, const StopFd& stop, const std::string& image = "default");

/// Builds the kernel and the image of the run if they are missing or out of date. Only an installed o2lab
/// does this; in a source checkout, the Makefile builds them, except for the kernel of KERNEL_CONFIG and
/// for deferred modules (has_deferred_modules()).
void build_for_run(const RunOptions& run, const StopFd& stop, const std::string& image = "default");

/// Builds the deferred modules and the unpatched Debian kernels that the selected cases need. An installed
/// program also does the other builds for these cases that take only seconds: variants of the run's kernel,
/// and updates of existing kernels and images. Cases that need anything else are skipped.
void build_for_cases(const RunOptions& run, const CaseChoice& cases, const StopFd& stop);

}  // namespace o2lab
