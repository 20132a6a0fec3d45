// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/sequential.h"

#include <gtest/gtest.h>

#include <cmath>
#include <optional>
#include <random>
#include <vector>

namespace o2lab {
namespace sequential_test {

using Random = std::mt19937_64;

bool happens(Random& random, double rate) {
  return std::generate_canonical<double, 53>(random) < rate;
}

TEST(ConfidenceSequence, MatchesManualCalculation) {
  EXPECT_EQ(confidence_sequence(0, 0, 0.95).low, 0);
  EXPECT_EQ(confidence_sequence(0, 0, 0.95).high, 1);
  // 0 of 1: the mixture gives a pass probability 1/2, so rates with (1 - r) < 1/2 / 20 are excluded.
  EXPECT_EQ(confidence_sequence(0, 1, 0.95).low, 0);
  EXPECT_NEAR(confidence_sequence(0, 1, 0.95).high, 0.975, 1e-6);
  // 0 of 2: the mixture gives two passes probability 3/8, so (1 - r)^2 = 3/8 / 20.
  EXPECT_NEAR(confidence_sequence(0, 2, 0.95).high, 1 - std::sqrt(0.375 / 20), 1e-6);
  EXPECT_NEAR(confidence_sequence(2, 2, 0.95).low, std::sqrt(0.375 / 20), 1e-6);
  EXPECT_EQ(confidence_sequence(2, 2, 0.95).high, 1);
}

TEST(ConfidenceSequence, IsWiderThanWilsonAndNarrowsWithTrials) {
  double width = 1;
  for (const int64_t n : {10, 100, 1000, 10000}) {
    const Range sequence = confidence_sequence(n / 5, n, 0.95);
    const Range fixed = wilson_score_interval(n / 5, n, 0.95);
    EXPECT_LT(sequence.low, fixed.low);
    EXPECT_GT(sequence.high, fixed.high);
    EXPECT_LT(sequence.high - sequence.low, width);
    width = sequence.high - sequence.low;
  }
}

/// How many of 1000 sequences, checked after each of 1000 trials, ever exclude the true rate.
template <class Interval>
int count_ever_wrong(double rate, const Interval& interval) {
  Random random(1);
  int wrong = 0;
  // The sequences pass through the same few states, and an interval is expensive.
  std::vector<std::vector<std::optional<Range>>> ranges(1001, std::vector<std::optional<Range>>(1001));
  for (int run = 0; run < 1000; ++run) {
    int64_t hits = 0;
    for (int64_t n = 1; n <= 1000; ++n) {
      hits += happens(random, rate) ? 1 : 0;
      std::optional<Range>& range = ranges[n][hits];
      if (!range) range = interval(hits, n);
      if (range->low > rate || range->high < rate) {
        ++wrong;
        break;
      }
    }
  }
  return wrong;
}

TEST(ConfidenceSequence, IsRarelyWrongIfCheckedAfterEachTrial) {
  for (const double rate : {0.01, 0.2, 0.5})
    EXPECT_LE(count_ever_wrong(rate, [](int64_t k, int64_t n) { return confidence_sequence(k, n, 0.95); }),
              50)
        << rate;
  EXPECT_GT(count_ever_wrong(0.2, [](int64_t k, int64_t n) { return wilson_score_interval(k, n, 0.95); }),
            200)
      << "an interval for fixed trials must fail this test";
}

/// How many of `runs` runs with at most `pairs` pairs ever report with 95 % confidence that the rates differ.
int found(double rate_a, double rate_b, int runs, int pairs) {
  Random random(2);
  int out = 0;
  for (int run = 0; run < runs; ++run) {
    SequentialRateTest test;
    for (int i = 0; i < pairs && test.confidence_that_rates_differ() < 0.95; ++i)
      test.add_pair(happens(random, rate_a), happens(random, rate_b));
    out += test.confidence_that_rates_differ() >= 0.95 ? 1 : 0;
  }
  return out;
}

TEST(SequentialRateTest, RarelyReportsADifferenceOfEqualRates) {
  for (const double rate : {0.02, 0.2, 0.5, 1.0}) EXPECT_LE(found(rate, rate, 2000, 500), 100) << rate;
}

TEST(SequentialRateTest, FindsDifferentRates) {
  EXPECT_EQ(found(0.2, 0, 500, 300), 500);
  EXPECT_EQ(found(0, 0.5, 500, 50), 500);
  EXPECT_GE(found(0.3, 0.1, 500, 300), 450);
}

TEST(SequentialRateTest, FirstPairIsNoEvidence) {
  SequentialRateTest test;
  EXPECT_EQ(test.confidence_that_rates_differ(), 0);
  test.add_pair(true, false);
  EXPECT_NEAR(test.confidence_that_rates_differ(), 0, 1e-12) << "both estimates were equal";
  // Estimates 3/4 and 1/4, mean 1/2: factor (3/4 / 1/2)^2 if the same pair comes again.
  test.add_pair(true, false);
  EXPECT_NEAR(test.confidence_that_rates_differ(), 1 - 1 / 2.25, 1e-12);
}

}  // namespace sequential_test
}  // namespace o2lab
