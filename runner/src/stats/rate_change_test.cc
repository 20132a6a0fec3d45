// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/rate_change.h"

#include <gtest/gtest.h>

#include <random>

namespace o2lab {
namespace rate_change_test {

/// One letter per run of one trial: F failed, p passed.
std::vector<FailureRate> runs_of(const std::string& letters) {
  std::vector<FailureRate> out;
  for (const char letter : letters) out.push_back({1, letter == 'F' ? 1 : 0});
  return out;
}

TEST(FailureRateChange, ProbabilitiesMatchManualCalculation) {
  // Both failures come last: one of C(8,2) = 28 orders is that sharp.
  const FailureRateChange two = detect_failure_rate_change(runs_of("ppppppFF"), RateDirection::up);
  EXPECT_EQ(two.first_changed_run_index, 6U);
  EXPECT_EQ(two.before.failed, 0);
  EXPECT_EQ(two.after.failed, 2);
  EXPECT_NEAR(two.p_value, 1.0 / 28, 0.01);
  // Three runs of four trials with all four failures in the last run: one of C(12,4) = 495 orders.
  EXPECT_NEAR(detect_failure_rate_change({{4, 0}, {4, 0}, {4, 4}}, RateDirection::up).p_value, 1.0 / 495,
              0.0015);
  EXPECT_NEAR(detect_failure_rate_change(runs_of("FFpppppp"), RateDirection::down).p_value, 1.0 / 28, 0.01);
}

TEST(FailureRateChange, FindsOnlyTheRequestedDirection) {
  EXPECT_EQ(detect_failure_rate_change(runs_of("FFpppp"), RateDirection::up).first_changed_run_index, 0U);
  EXPECT_EQ(detect_failure_rate_change(runs_of("pppp"), RateDirection::up).first_changed_run_index, 0U);
  EXPECT_EQ(detect_failure_rate_change(runs_of("FFFF"), RateDirection::down).p_value, 1);
  EXPECT_EQ(detect_failure_rate_change({}, RateDirection::up).p_value, 1);
}

TEST(FailureRateChange, ScatteredFailuresAreNoChange) {
  EXPECT_GT(detect_failure_rate_change(runs_of("ppFpppFppFpppppFppF"), RateDirection::up).p_value, 0.2);
}

TEST(FailureRateChange, RarelyMistakesFlakyCasesForRegressions) {
  std::mt19937_64 random(7);
  std::uniform_real_distribution<double> uniform(0, 1);
  constexpr int nights = 400;
  int named = 0;
  for (int night = 0; night < nights; ++night) {
    const double rate = 0.1 + 0.4 * uniform(random);
    std::vector<FailureRate> runs(21);
    for (FailureRate& run : runs) run = {1, uniform(random) < rate ? 1 : 0};
    named += detect_failure_rate_change(runs, RateDirection::up).p_value <= 0.01 ? 1 : 0;
  }
  RecordProperty("named", named);
  EXPECT_LE(named, 12) << "1 %: about 4 of 400";
}

TEST(FailureRateChange, FindsRegressionsOfFlakyCasesWithinAFewRuns) {
  std::mt19937_64 random(7);
  std::uniform_real_distribution<double> uniform(0, 1);
  int named = 0, right = 0;
  constexpr int cases = 200;
  for (int i = 0; i < cases; ++i) {
    std::vector<FailureRate> runs;
    for (int run = 0; run < 20; ++run) runs.push_back({1, uniform(random) < 0.1 ? 1 : 0});
    for (int run = 0; run < 5; ++run) runs.push_back({1, 1});
    const FailureRateChange change = detect_failure_rate_change(runs, RateDirection::up);
    named += change.p_value <= 0.01 ? 1 : 0;
    right += change.first_changed_run_index == 20 ? 1 : 0;
  }
  EXPECT_GT(named, cases * 8 / 10);
  EXPECT_GT(right, cases * 6 / 10);
  RecordProperty("named", named);
}

}  // namespace rate_change_test
}  // namespace o2lab
