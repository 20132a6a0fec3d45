// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/statistics.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/error.h"

namespace o2lab {
namespace statistics_test {

TEST(Statistics, MedianAndQuantiles) {
  EXPECT_EQ(median({3, 1, 2}), 2);
  EXPECT_EQ(median({4, 1, 2, 3}), 2.5);
  EXPECT_EQ(median({7}), 7);
  EXPECT_THROW(median({}), Error);
  // The five values are the quantiles 0, 1/4, 1/2, 3/4 and 1, so 0.1 is 0.4 of the way from the first to the
  // second.
  EXPECT_DOUBLE_EQ(quantile({10, 20, 30, 40, 50}, 0.1), 14);
  EXPECT_DOUBLE_EQ(quantile({10, 20, 30, 40, 50}, 0.25), 20);
  EXPECT_DOUBLE_EQ(quantile({10, 20, 30, 40, 50}, 1), 50);
}

TEST(Statistics, WilsonMatchesManualCalculation) {
  // z^2 = 3.841459; 0 of 10: upper = z^2 / (10 + z^2) = 3.841459 / 13.841459.
  EXPECT_EQ(wilson_score_interval(0, 10).low, 0);
  EXPECT_NEAR(wilson_score_interval(0, 10).high, 0.277533, 1e-5);
  // 1 of 10: middle (0.1 + 0.19207295) / 1.3841459 = 0.2110132, half 1.959964 * sqrt(0.009 + 0.0096036475) /
  // 1.3841459 = 0.1931372.
  EXPECT_NEAR(wilson_score_interval(1, 10).low, 0.0178760, 1e-5);
  EXPECT_NEAR(wilson_score_interval(1, 10).high, 0.4041504, 1e-5);
  EXPECT_EQ(wilson_score_interval(10, 10).high, 1);
  EXPECT_NEAR(wilson_score_interval(10, 10).low, 1 - 0.277533, 1e-5);
  EXPECT_EQ(wilson_score_interval(0, 0).low, 0);
  EXPECT_EQ(wilson_score_interval(0, 0).high, 1);
}

TEST(Statistics, WilsonAtOtherConfidences) {
  // z = 2.575829 and 1.644854: 0 of 10 leaves z^2 / (10 + z^2).
  EXPECT_NEAR(wilson_score_interval(0, 10, 0.99).high, 0.398851, 1e-5);
  EXPECT_NEAR(wilson_score_interval(0, 10, 0.90).high, 0.212942, 1e-5);
  EXPECT_NEAR(wilson_score_interval(3, 20).low, 0.052369, 1e-4);
  EXPECT_NEAR(wilson_score_interval(3, 20).high, 0.360418, 1e-4);
}

TEST(Statistics, FisherMatchesManualCalculation) {
  // 3 of 3 against 0 of 3: two of the C(6,3) = 20 tables are that extreme.
  EXPECT_NEAR(fisher_exact_p_value(3, 3, 0, 3), 0.1, 1e-9);
  // Lady tasting tea: all four of eight cups right has probability 1/70 one-sided, 2/70 two-sided; three of
  // four 34/70.
  EXPECT_NEAR(fisher_exact_p_value(4, 4, 0, 4), 2.0 / 70, 1e-9);
  EXPECT_NEAR(fisher_exact_p_value(3, 4, 1, 4), 34.0 / 70, 1e-9);
  EXPECT_NEAR(fisher_exact_p_value(0, 5, 0, 7), 1, 1e-9);
  EXPECT_NEAR(fisher_exact_p_value(3, 200, 0, 600), 0.0155, 1e-4);
}

TEST(Statistics, FourAndFourValuesAreEnough) {
  // One of the C(8,4) = 70 arrangements has U = 0: 1.4 % on each side. With 3 and 3 values it is one of
  // C(6,3) = 20: 5 %.
  const LocationShift four = estimate_location_shift({1, 2, 3, 4}, {11, 12, 13, 14});
  EXPECT_TRUE(four.has_interval);
  EXPECT_EQ(four.median, 10);
  EXPECT_EQ(four.confidence_interval.low, 7);    // 11 - 4
  EXPECT_EQ(four.confidence_interval.high, 13);  // 14 - 1
  EXPECT_TRUE(four.is_significant());
  const LocationShift three = estimate_location_shift({1, 2, 3}, {101, 102, 103});
  EXPECT_FALSE(three.has_interval);
  EXPECT_FALSE(three.is_significant());
  EXPECT_EQ(three.median, 100);
}

TEST(Statistics, FiveAndFiveValuesTrimTwoOnEachSide) {
  // Of the 252 arrangements, 1, 1, 2 and 3 have U = 0, 1, 2 and 3, so P(U < 3) is 1.6 % and P(U < 4) is 2.8
  // %. The interval therefore goes from the third smallest difference to the third largest. With a = 0 1 2 3
  // 4 and b = 10 20 30 40 50 the smallest differences are 6 7 8 and the largest 50 49 48.
  const LocationShift shift = estimate_location_shift({0, 1, 2, 3, 4}, {10, 20, 30, 40, 50});
  EXPECT_EQ(shift.confidence_interval.low, 8);
  EXPECT_EQ(shift.confidence_interval.high, 48);
  EXPECT_EQ(shift.median, 28);  // 30 - 2
}

TEST(Statistics, HigherConfidenceNeedsMoreValues) {
  // One of C(10,5) = 252 arrangements is 0.4 % on each side: enough for 99 %, not for 99.9 %.
  EXPECT_EQ(tolerated_outliers(5, 5, 0.99), 1U);
  EXPECT_EQ(tolerated_outliers(5, 5, 0.999), 0U);
  // 5 of C(24,4) = 10626 arrangements are allowed on each side; 1, 1, 2 and 3 have U = 0 to 3.
  EXPECT_EQ(tolerated_outliers(20, 4, 0.999), 3U);
  EXPECT_EQ(tolerated_outliers(0, 4, 0.95), 0U);
  const std::vector<double> a = {0, 1, 2, 3, 4}, b = {10, 20, 30, 40, 50};
  EXPECT_EQ(estimate_location_shift(a, b, 0.99).confidence_interval.low, 6);
  EXPECT_FALSE(estimate_location_shift(a, b, 0.999).has_interval);
}

TEST(Statistics, SameValuesDoNotDiffer) {
  const std::vector<double> a = {5.1, 5.3, 4.9, 5.0, 5.2, 5.1};
  const LocationShift shift = estimate_location_shift(a, a);
  EXPECT_TRUE(shift.has_interval);
  EXPECT_EQ(shift.median, 0);
  EXPECT_FALSE(shift.is_significant());
}

TEST(Statistics, HandlesUnequalSampleSizesAndNegativeShifts) {
  // One of C(10,2) = 45 arrangements has U = 0: 2.2 %.
  const LocationShift shift = estimate_location_shift({100, 101}, {1, 2, 3, 4, 5, 6, 7, 8});
  EXPECT_TRUE(shift.has_interval);
  EXPECT_EQ(shift.confidence_interval.low, -100);
  EXPECT_EQ(shift.confidence_interval.high, -92);
  EXPECT_TRUE(shift.is_significant());
  EXPECT_FALSE(estimate_location_shift({}, {1}).has_interval);
  EXPECT_FALSE(estimate_location_shift({1}, {2}).has_interval);
}

TEST(Statistics, PairedShiftMatchesManualCalculation) {
  // With five ranks, one of 32 sign combinations has the sum 0: 3.1 %; with six, one of 64: 1.6 %.
  EXPECT_FALSE(estimate_paired_location_shift({1, 2, 3, 4, 5}).has_interval);
  const LocationShift six = estimate_paired_location_shift({1, 2, 3, 4, 5, 6});
  EXPECT_TRUE(six.has_interval);
  EXPECT_EQ(six.median, 3.5);
  EXPECT_EQ(six.confidence_interval.low, 1);
  EXPECT_EQ(six.confidence_interval.high, 6);
  // Of the 256 sign combinations, 1, 1, 1, 2 and 2 have the sums 0 to 4, so P(W < 4) is 2.0 % and P(W < 5) is
  // 2.7 %. The interval therefore goes from the fourth smallest mean (1, 1.5, 2, 2) to the fourth largest (8,
  // 7.5, 7, 7).
  const LocationShift eight = estimate_paired_location_shift({1, 2, 3, 4, 5, 6, 7, 8});
  EXPECT_EQ(eight.confidence_interval.low, 2);
  EXPECT_EQ(eight.confidence_interval.high, 7);
  EXPECT_FALSE(estimate_paired_location_shift({-3, -2, -1, 1, 2, 3}).is_significant());
  EXPECT_FALSE(estimate_paired_location_shift({}).has_interval);
}

TEST(Statistics, PairedShiftIsTheMedianOfAllPairMeans) {
  for (const int count : {1, 2, 7, 60}) {
    std::vector<double> values, means;
    for (int i = 0; i < count; ++i) values.push_back((i * 37 % 23 - 9) / 7.0);
    for (size_t i = 0; i < values.size(); ++i)
      for (size_t j = i; j < values.size(); ++j) means.push_back((values[i] + values[j]) / 2);
    EXPECT_EQ(estimate_paired_location_shift(values).median, median(means)) << count;
  }
}

TEST(Statistics, ManyValuesAgreeWithTheNormalApproximation) {
  std::vector<double> a, b;
  for (int i = 0; i < 50; ++i) a.push_back(i);
  for (int i = 0; i < 50; ++i) b.push_back(i + 20);
  const LocationShift exact = estimate_location_shift(a, b);
  a.push_back(24.5);
  b.push_back(44.5);
  const LocationShift approximate = estimate_location_shift(a, b);
  EXPECT_EQ(exact.median, 20);
  EXPECT_NEAR(exact.confidence_interval.low, approximate.confidence_interval.low, 1);
  EXPECT_NEAR(exact.confidence_interval.high, approximate.confidence_interval.high, 1);
  EXPECT_TRUE(exact.is_significant());
}

TEST(Statistics, ShiftPMatchesTheInterval) {
  for (const size_t n : {4U, 7U, 60U}) {
    std::vector<double> a, b;
    for (size_t i = 0; i < n; ++i) {
      a.push_back(static_cast<double>(i * 7 % n));
      b.push_back(static_cast<double>(i * 5 % n) + static_cast<double>(n) * (n < 10 ? 0.6 : 0.15));
    }
    const double p = shift_p_value(a, b);
    ASSERT_GT(p, 0);
    ASSERT_LT(p, 0.5);
    EXPECT_TRUE(estimate_location_shift(a, b, 1 - p * 1.001).is_significant()) << n;
    EXPECT_FALSE(estimate_location_shift(a, b, 1 - p * 0.96).is_significant()) << n;
    EXPECT_EQ(p, shift_p_value(b, a));
  }
  EXPECT_EQ(shift_p_value({1, 1, 1, 1}, {1, 1, 1, 1}), 1);
  EXPECT_EQ(shift_p_value({}, {1}), 1);
}

TEST(Statistics, CorrectsForMultipleTests) {
  EXPECT_EQ(benjamini_hochberg({0.04}), std::vector<bool>{true});
  // The example of Benjamini and Hochberg (1995), 3.2: 15 tests, of which 4 are significant.
  const std::vector<bool> held =
      benjamini_hochberg({0.0459, 0.0001, 0.0004, 0.0019, 0.0095, 0.0201, 0.0278, 0.0298, 0.0344, 0.3240,
                          0.4262, 0.5719, 0.6528, 0.7590, 1.0});
  EXPECT_EQ(std::count(held.begin(), held.end(), true), 4);
  EXPECT_FALSE(held[0]);
  EXPECT_TRUE(held[4]);
}

}  // namespace statistics_test
}  // namespace o2lab
