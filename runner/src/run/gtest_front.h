// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "run/worker_pool.h"

namespace o2lab {

/// A run whose cases GoogleTest chooses and prints, so that all its flags and sharding variables work.
struct GtestFront {
  std::vector<const RegisteredCase*> cases;  ///< GoogleTest does not know the others
  /// Returns why a case cannot run here (its kernel is not built, …); empty if it can.
  std::function<std::string(const CaseSpec&)> skip_reason;
  /// Called once, with the cases that GoogleTest has chosen and that can run.
  std::function<void(const std::vector<const RegisteredCase*>&)> chosen;
  /// Returns true if enough is known about a case. The run ends when that holds for all.
  std::function<bool(const RegisteredCase&)> answered;
  int rounds = 1;
  bool until_fail = false;  ///< stop after the first round with a failure
  bool prints = true;       ///< GoogleTest's lines, "[ RUN      ] …"
};

/// Has the labs work for the question while GoogleTest waits for the result of each case in turn; results
/// that the run has already come first. Adds the skipped cases, and leaves the results in GoogleTest's order.
/// Call testing::InitGoogleTest() first.
void run_by_gtest(const GtestFront& front, WorkerPool& pool, Strategy& strategy);

/// Lists the cases in GoogleTest's format, and returns the exit code.
int list_by_gtest(const std::vector<const RegisteredCase*>& cases);

}  // namespace o2lab
