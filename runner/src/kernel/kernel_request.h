// SPDX-License-Identifier: GPL-2.0-or-later
// What the user's variables say about the kernel under test (lab/docs/commands.md). No other part of the
// program reads these variables.
#pragma once

#include <string>
#include <vector>

#include "kernel/build_script.h"

namespace o2lab {

/// What a command does with SERIES for a kernel that is no flavour.
enum class SeriesUse { refused_for_files, ignored_for_files, applied_to_any_kernel };

/// Each field is empty if its variable is not set.
struct KernelRequest {
  std::string kernel;  ///< KERNEL: the default of --kernel
  std::string source;  ///< KERNEL_SRC
  std::string config;  ///< KERNEL_CONFIG
  std::string series;  ///< SERIES
  std::string fixes;   ///< FIXES
  std::string link;    ///< KERNEL_LINK

  static KernelRequest from_variables(BuildVariables variables);
  /// Returns those of KERNEL_SRC, KERNEL_CONFIG, SERIES and FIXES that are set.
  BuildVariables build_variables() const;

  /// True if the source is a tree or a tarball instead of a version.
  bool has_source_path() const;
  /// False if the source is unset or the default version, which nightly runs and CI set for every kernel.
  bool has_own_source() const;
  bool has_patches() const { return !series.empty() && series != "none"; }
  /// Returns the flavour for a command that names no kernel; empty if the variables leave the choice open.
  std::string implied_flavour() const;

  /// Throws ErrorKind::input if KERNEL_CONFIG is set and none of the kernels is built from it.
  void reject_unused_config(const std::vector<std::string>& kernels) const;
  /// Returns a warning with a remedy for each variable that has no effect on any of the kernels.
  std::vector<std::string> unused_variable_warnings(const fs::path& repository,
                                                    const std::vector<std::string>& kernels,
                                                    SeriesUse use = SeriesUse::refused_for_files) const;
};

/// Returns the request in the environment of this process. The environment is read once.
const KernelRequest& kernel_request();

}  // namespace o2lab
