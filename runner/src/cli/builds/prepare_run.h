// SPDX-License-Identifier: GPL-2.0-or-later
// Prepares a run. This is the one place that decides which kernels and images a set of cases needs.
#pragma once

#include <map>

#include "cli/cases/selection.h"
#include "kernel/builds.h"

namespace o2lab {

/// Throws ErrorKind::environment if this host cannot run nodes.
void check_host_for_run(const RunOptions& run);
/// Checks the host and builds the default image, for commands that build their own kernels.
void prepare_host(const RunOptions& run, const StopFd& stop);
/// Checks the host and calls build_for_run().
void prepare_run(const RunOptions& run, const StopFd& stop, const std::string& image = "default");

/// Builds the kernel and the image of the run if they are missing or out of date.
void build_for_run(const RunOptions& run, const StopFd& stop, const std::string& image = "default");

/// Which builds are minimal depends on the cache (kernel-config/lib/minimal.sh). Hosts that share a plan must
/// have the same builds, so they need complete ones.
enum class BuildExtent { minimal, complete };

/// Calls build_for_run(), and builds or updates all other kernels and images of the cases that can run. The
/// one exception is a missing flavour that takes a whole compile, such as debug: its cases are skipped.
void build_for_cases(const RunOptions& run, const std::vector<const RegisteredCase*>& cases,
                     const StopFd& stop, BuildExtent extent = BuildExtent::minimal);

/// Returns true if the case may need gfs2.ko: its image has the tools for GFS2, it requests the module, it is
/// a reproducer, or it is a script that mentions gfs2.
bool may_load_gfs2(const RunOptions& run, const CaseSpec& spec);

/// Returns a warning if `other`, a kernel that only some cases need, may lack the changes that the run's
/// kernel `main` has. Returns an empty string otherwise.
std::string kernel_mismatch_warning(const KernelBuild& main, const KernelBuild& other);

/// Returns each kernel_mismatch_warning() that applies to a case, by the full name of the case.
std::multimap<std::string, std::string> kernel_warnings_by_case(
    const RunOptions& run, const std::vector<const RegisteredCase*>& cases);

}  // namespace o2lab
