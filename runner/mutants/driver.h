// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the planner's experiments with `o2lab run`, keeps their journal, and prints the table.
#pragma once

#include "runner/mutants/planner.h"

namespace o2lab::mutants {

struct DriverOptions {
  PlanOptions plan;
  fs::path program;
  std::vector<fs::path> baselines;  ///< runs with no mutant on
  std::vector<std::string> only;    ///< patterns of the cases to use; empty: all
  fs::path state_dir;
  int jobs = 1;
  std::optional<int> budget_seconds;  ///< no experiment starts after this much real time
};

/// Returns the exit code: 0 if all mutants were caught, otherwise 1.
int measure(const DriverOptions& options);

}  // namespace o2lab::mutants
