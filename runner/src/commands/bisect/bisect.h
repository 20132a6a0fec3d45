// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "bugs/bug.h"
#include "cli/command.h"
#include "cli/selection.h"

namespace o2lab {

struct BisectOptions : CaseChoice {
  RunOptions run = default_run_options();
  std::string series;           ///< empty: SERIES, else that of the repository
  std::string good, bad;        ///< ends; empty: those of the series
  std::string find = "defect";  ///< defect or fix
  double confidence = 0.99;     ///< of the whole bisection
  double background = 0;        ///< failure rate without the defect
  double rate = 0.5;            ///< --step: failure rate at the bad end
  int64_t give_up = 100;        ///< stop after so many passes of the end that should fail
  bool parts_only = false;
  Symptom symptom;     ///< how the failure shows; empty: as at the bad end
  bool step = false;   ///< judge one commit, for git bisect run
  std::string resume;  ///< run directory of an interrupted bisection
};

int run_bisect(const BisectOptions& options, const StopFd& stop);
/// `o2lab bisect --step`.
int run_bisect_step(const BisectOptions& options, const StopFd& stop);

}  // namespace o2lab
