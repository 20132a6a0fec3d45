// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/rerun_comparison.h"

#include <gtest/gtest.h>

#include <random>

namespace o2lab::rerun_comparison_test {

/// Returns how many of 1000 comparisons end with the verdict `worse`.
int count_worse(double good_rate, double bad_rate) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  int out = 0;
  for (int i = 0; i < 1000; ++i) {
    CulpritSearch search;
    search.trials[kBadEnd] = kTrialBad;
    RerunComparison reruns;
    for (std::string end; !(end = reruns.advance(search)).empty();)
      search.trials[end] +=
          std::bernoulli_distribution(end == kBadEnd ? bad_rate : good_rate)(random) ? kTrialBad : kTrialGood;
    out += reruns.verdict == RerunVerdict::worse ? 1 : 0;
  }
  testing::Test::RecordProperty("worse_" + std::to_string(good_rate) + "_" + std::to_string(bad_rate), out);
  return out;
}

TEST(RerunComparison, EqualRatesAreRarelyARegression) {
  for (const double rate : {0.05, 0.2, 0.5, 0.8, 1.0}) EXPECT_LE(count_worse(rate, rate), 10) << rate;
}

TEST(RerunComparison, MuchHigherRateIsARegression) {
  EXPECT_EQ(count_worse(0, 1), 1000);
  EXPECT_GE(count_worse(0, 0.5), 900);
  EXPECT_GE(count_worse(0.3, 1), 900);
}

TEST(RerunComparison, AlikeNeedsSimilarRatesInEnoughPairs) {
  const auto verdict_of = [](const std::string& bad, const std::string& good) {
    CulpritSearch search;
    search.trials[kBadEnd] = kTrialBad + bad;
    search.trials[kGoodEnd] = good;
    RerunComparison reruns;
    reruns.advance(search);
    return reruns.verdict;
  };
  EXPECT_EQ(verdict_of("FFF", "FFF"), RerunVerdict::alike);
  EXPECT_EQ(verdict_of("Fpp", "ppF"), RerunVerdict::open);
  EXPECT_EQ(verdict_of("FppFppFppFppFppFppFppFpp", kTrialBad + std::string(23, kTrialGood)),
            RerunVerdict::too_rare);
}

TEST(RerunComparison, MissingGoodKernelExcusesNothing) {
  CulpritSearch search;
  search.trials = {{kBadEnd, "FF"}, {kGoodEnd, "x"}};
  RerunComparison reruns;
  EXPECT_EQ(reruns.advance(search), "");
  EXPECT_EQ(reruns.verdict, RerunVerdict::untested);
}

}  // namespace o2lab::rerun_comparison_test
