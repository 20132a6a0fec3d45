// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the verdicts of a run on patched@mutants, and the mutants that each case has reached.
#pragma once

#include <cstdint>

#include "base/fd.h"
#include "runner/mutants/numbers.h"

namespace o2lab::mutants {

enum class Outcome { passed, failed, inconclusive };

struct CaseRun {
  std::string name;
  std::string kernel_hash;
  uint64_t seed = 0;
  double cpu_seconds = 0;  ///< of the nodes
  Outcome outcome = Outcome::inconclusive;
  std::string finding;
  Numbers reached;           ///< after the lab has set the parameter
  Numbers reached_in_setup;  ///< before that, while the checkpoint was made
};

/// Leaves out the cases that ran on another kernel. Throws ErrorKind::input if the run has no results.
std::vector<CaseRun> read_case_runs(const fs::path& run_dir);

}  // namespace o2lab::mutants
