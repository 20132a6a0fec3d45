// SPDX-License-Identifier: GPL-2.0-or-later
// Prepares a run: checks the host, and builds the kernels and images that are missing.
#pragma once

#include <map>

#include "cli/selection.h"
#include "kernel/builds.h"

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

/// Returns true if the case may need gfs2.ko: its image has the tools for GFS2, it requests the module, it is
/// a reproducer, or it is a script that mentions gfs2.
bool may_load_gfs2(const RunOptions& run, const CaseSpec& spec);

/// Adds the deferred modules to the kernels of a case for which may_load_gfs2() is true.
void build_deferred_modules_for_case(const RunOptions& run, const CaseSpec& spec, const StopFd& stop);
void build_deferred_modules_for_cases(const RunOptions& run, const CaseChoice& cases, const StopFd& stop);

/// Returns a warning if `other`, a kernel that only some cases need, may lack the changes that the run's
/// kernel `main` has. Returns an empty string otherwise.
std::string kernel_mismatch_warning(const KernelBuild& main, const KernelBuild& other);

/// Returns each kernel_mismatch_warning() that applies to a case, by the full name of the case.
std::multimap<std::string, std::string> kernel_warnings_by_case(
    const RunOptions& run, const std::vector<const RegisteredCase*>& cases);

}  // namespace o2lab
