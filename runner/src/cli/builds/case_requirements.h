// SPDX-License-Identifier: GPL-2.0-or-later
// Builds what the requirements of cases name, so that bad input is reported before any node boots.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "cli/args.h"
#include "cli/cases/selection.h"
#include "worker/run_options.h"

namespace o2lab {

/// Returns the name of a kernel that is like `kernel` and has the options that the case requires. Compiles
/// its flavour if necessary; see build_kernel_with_options().
std::string kernel_for_case(const RunOptions& run, const CaseSpec& spec, const std::string& kernel,
                            const StopFd& stop);
/// For commands that run all cases on the same kernel: like kernel_for_case() if the cases require the same
/// options. Otherwise returns `kernel`, on which unmet_requirement_reason() then skips some of them.
std::string common_kernel_for_cases(const RunOptions& run, const std::vector<const RegisteredCase*>& cases,
                                    const std::string& kernel, const StopFd& stop);

/// Builds a kernel for each case that requires options, and makes the case use it. If no case is left on the
/// kernel of the run, that of the first case replaces it. Rejects an unused KERNEL_CONFIG first.
void assign_kernels_with_options(RunOptions& run, const std::vector<const RegisteredCase*>& cases,
                                 const StopFd& stop);

/// Compiles a kernel for each case that the user has named and that would be skipped for a missing module.
void assign_kernels_with_modules(const RunOptions& run, const CaseChoice& choice, const StopFd& stop);

/// Returns why `kernel` cannot meet the requirements of the case; empty if it can.
std::string unmet_requirement_reason(const RunOptions& run, const CaseSpec& spec, const std::string& kernel);

/// Builds the packages and modules of a case, and checks its mount options. Returns
/// LayerBuilder::directories().
std::map<fs::path, fs::path> build_layers_for_case(const RunOptions& run, const CaseSpec& spec,
                                                   const StopFd& stop);
/// Calls build_layers_for_case() for each case that is not skipped.
std::map<fs::path, fs::path> build_layers_for_cases(const RunOptions& run,
                                                    const std::vector<const RegisteredCase*>& cases,
                                                    const StopFd& stop);

}  // namespace o2lab
