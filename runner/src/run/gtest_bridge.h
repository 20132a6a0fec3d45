// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <string>

#include "run/case_pool.h"
#include "run/kept_results.h"

namespace o2lab {

struct GtestRun {
  /// Returns true for cases to register. GoogleTest does not know the others.
  std::function<bool(const RegisteredCase&)> wanted;
  /// Called after each case.
  std::function<void(const CaseResult&)> finished;
  /// Returns why a case cannot run here (its kernel is not built, …); empty if it can.
  std::function<std::string(const CaseSpec&)> skip_reason;
  /// Called when a round with these cases starts; may be empty.
  std::function<void(const std::vector<const RegisteredCase*>& round)> begins;
  /// Returns true if enough is known about a case: then it does not run again, and the run ends when that
  /// holds for all cases. May be empty.
  std::function<bool(const RegisteredCase&)> answered;
  KeptResults* kept = nullptr;  ///< results to use instead of running cases; null: none
  int repeat = 1;               ///< number of rounds
  bool until_fail = false;      ///< stop after the first round with a failure
};

/// Runs the registered cases with GoogleTest, so that all its flags and sharding variables work. Call
/// testing::InitGoogleTest() first. Returns true if no case failed.
bool run_by_gtest(CasePool& pool, const GtestRun& run);

}  // namespace o2lab
