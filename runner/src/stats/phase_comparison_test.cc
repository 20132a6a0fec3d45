// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/phase_comparison.h"

#include <gtest/gtest.h>

#include <random>

namespace o2lab {
namespace phase_comparison_test {

/// Compares pairs of replays that take 0.1 s plus up to `noise_ms`.
bool is_reported(int cases, int repetitions, int noise_ms, Duration delay, unsigned seed = 1) {
  std::mt19937 random(seed);
  PhaseComparison comparison;
  for (int i = 0; i < cases * repetitions; ++i)
    for (const auto side : {PhaseComparison::Side::base, PhaseComparison::Side::tested}) {
      CaseResult result;
      const Duration took = 100ms + std::uniform_int_distribution(0, noise_ms)(random) * 1ms;
      result.incidents.emplace_back().phase(FailoverPhase::journal_replay) = {
          0s, side == PhaseComparison::Side::base ? took : took + delay};
      comparison.add(side, std::to_string(i % cases), phase_intervals_of(result));
    }
  return comparison.compare().at(0).is_slower;
}

TEST(PhaseComparison, SixPairsShowADelayInOneCaseOrInSeveral) {
  EXPECT_TRUE(is_reported(1, 6, 300, 2s));
  EXPECT_TRUE(is_reported(6, 1, 300, 2s));
  EXPECT_FALSE(is_reported(5, 1, 300, 2s));
}

TEST(PhaseComparison, IgnoresTheLoadOfTheHostAndThePollOfO2dlm) {
  EXPECT_FALSE(is_reported(30, 1, 100, 300ms));
  int alarms = 0;
  for (unsigned seed = 0; seed < 200; ++seed) alarms += is_reported(20, 1, 5000, 0s, seed) ? 1 : 0;
  EXPECT_LE(alarms, 2);
}

TEST(PhaseComparison, OtherCasesDoNotHideADelay) {
  PhaseComparison comparison;
  for (int i = 0; i < 24; ++i) {
    const auto replay = [](Duration took) { return make_interval("failover: journal replay", took, {}, {}); };
    comparison.add(PhaseComparison::Side::base, std::to_string(i % 4), {replay(1s)});
    comparison.add(PhaseComparison::Side::tested, std::to_string(i % 4), {replay(i % 4 == 2 ? 3s : 1s)});
  }
  EXPECT_TRUE(comparison.compare().back().is_slower);
  EXPECT_EQ(comparison.compare().back().cases, std::vector<std::string>{"2"});
  EXPECT_FALSE(comparison.compare(3).back().is_slower) << "the host is three times as slow";
}

TEST(PhaseComparison, TypicalTimeWasMeasured) {
  EXPECT_EQ(typical_seconds({99, 61, 98, 60}), 61);
}

}  // namespace phase_comparison_test
}  // namespace o2lab
