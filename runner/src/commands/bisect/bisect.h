// SPDX-License-Identifier: GPL-2.0-or-later
// The options and entry points of `o2lab bisect`.
#pragma once

#include "bugs/bug.h"
#include "cli/cases/selection.h"
#include "cli/command.h"

namespace o2lab {

struct BisectOptions : CaseChoice {
  RunOptions run = default_run_options();
  /// the patches to bisect; if empty, the environment variable SERIES, or else the membership patch series
  std::string series;
  std::string good_end, bad_end;         ///< the ends of the range to search; empty: the ends of the series
  std::string search_target = "defect";  ///< the kind of patch to find: "defect" or "fix"
  double required_confidence = 0.99;     ///< required probability that the result is right
  double background_failure_rate = 0;    ///< the failure rate on a good kernel, from 0 to 1
  double bad_commit_failure_rate = 0.5;  ///< with --step: the failure rate on a bad commit, from 0 to 1
  int64_t max_passes_at_bad_end = 100;   ///< stop if the bad end has passed this many times without failing
  bool only_at_part_ends = false;
  Symptom symptom;  ///< patterns that identify the failure; empty: use the failure at the bad end
  bool is_git_bisect_step = false;  ///< judge one commit, for git bisect run
  std::string resume_dir;           ///< run directory of an interrupted bisection
};

int run_bisect(const BisectOptions& options, const StopFd& stop);
/// Implements `o2lab bisect --step`.
int run_bisect_step(const BisectOptions& options, const StopFd& stop);

}  // namespace o2lab
