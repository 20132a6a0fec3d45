// SPDX-License-Identifier: GPL-2.0-or-later
// Describes the kernels and cluster set-ups (file system, stack, timeouts) of a run, for the run's first
// output line, its summary and its reports.
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// Returns a label such as "debian (Debian 6.12.122, unpatched)", or only the name if there is no
/// description.
std::string kernel_label(const std::string& name, const std::string& description);

struct RunSetupDescription {
  /// The description of one kernel or cluster configuration, and the cases that ran on it.
  struct Line {
    std::string text;
    std::string cases;  ///< the case names, or "N cases" if there are many; empty if all cases used it
    std::string with_cases() const { return cases.empty() ? text : text + ", for " + cases; }
  };
  std::vector<Line> kernels;   ///< one line per kernel; never empty if the run has a kernel
  std::vector<Line> clusters;  ///< one line per cluster configuration; empty if no case started nodes
};

/// Groups the cases by kernel and by cluster set-up, the largest group first.
RunSetupDescription describe_run_setup(const RunResult& run);

/// Formats the kernels and cluster configurations of a run as the lines labelled "kernel" and "cluster" in
/// the terminal summary.
std::string run_setup_summary_text(const RunSetupDescription& lines);

}  // namespace o2lab
