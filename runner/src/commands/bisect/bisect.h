// SPDX-License-Identifier: GPL-2.0-or-later
// The options and entry points of `o2lab bisect`.
#pragma once

#include "bugs/bug.h"
#include "cli/command.h"
#include "cli/selection.h"

namespace o2lab {

struct BisectOptions : CaseChoice {
  RunOptions run = default_run_options();
  std::string series;           ///< empty: the variable SERIES, or else the lab's own series
  std::string good, bad;        ///< the ends of the range to search; empty: the ends of the series
  std::string find = "defect";  ///< defect or fix
  double confidence = 0.99;     ///< required probability that the result is right
  double background = 0;        ///< failure rate without the defect
  double rate = 0.5;            ///< --step: failure rate at the bad end
  int64_t give_up = 100;        ///< stop if the bad end has passed this many times without failing
  bool parts_only = false;
  Symptom symptom;     ///< patterns that identify the failure; empty: use the failure at the bad end
  bool step = false;   ///< judge one commit, for git bisect run
  std::string resume;  ///< run directory of an interrupted bisection
};

int run_bisect(const BisectOptions& options, const StopFd& stop);
/// Implements `o2lab bisect --step`.
int run_bisect_step(const BisectOptions& options, const StopFd& stop);

}  // namespace o2lab
