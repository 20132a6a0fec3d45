// SPDX-License-Identifier: GPL-2.0-or-later
// Compares two runs of the same cases, one under TCG and one under KVM.
#pragma once

#include <string>

#include "judge/result.h"

namespace o2lab {

struct AccelComparison {
  enum class Outcome { kvm_is_better, kvm_is_worse, inconclusive };
  Outcome outcome = Outcome::inconclusive;
  std::string reason;
  std::string table;  ///< verdicts, CPU time, real time and fence times, side by side
};

/// KVM is better if all verdicts and fence times agree, and its cases have taken less real time.
AccelComparison compare_accelerator_runs(const RunResult& tcg, const RunResult& kvm);

}  // namespace o2lab
