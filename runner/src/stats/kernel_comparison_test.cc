// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/kernel_comparison.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <random>

namespace o2lab {
namespace kernel_comparison_test {

using testing::HasSubstr;
using testing::StartsWith;

CaseResult result(Verdict verdict) {
  CaseResult out;
  out.verdict = verdict;
  return out;
}

KernelComparison make_comparison(bool until_confident, double confidence = 0.95) {
  return KernelComparison(
      {.a = "lab@none", .b = "lab", .until_confident = until_confident, .confidence = confidence});
}

TEST(KernelComparison, ShowsRatesAndConfidence) {
  KernelComparison comparison = make_comparison(false);
  for (int i = 0; i < 600; ++i) {
    if (i < 200) comparison.add(i, 0, result(i < 3 ? Verdict::fail : Verdict::pass));
    comparison.add(i, 1, result(Verdict::pass));
  }
  EXPECT_EQ(comparison.text(),
            "3 of 200 failed on lab@none, 0 of 600 on lab; 98.4 % sure that the rates differ");
  EXPECT_TRUE(comparison.rates_differ_significantly());
  EXPECT_EQ(comparison.json()["kernels"][0]["failed"], 3);
  EXPECT_EQ(comparison.json()["test"], "fisher");
}

std::string answer_of(int pairs, int failed_on_a, int failed_on_b) {
  KernelComparison comparison = make_comparison(false);
  for (int i = 0; i < pairs; ++i) {
    comparison.add(i, 0, result(i < failed_on_a ? Verdict::fail : Verdict::pass));
    comparison.add(i, 1, result(i < failed_on_b ? Verdict::fail : Verdict::pass));
  }
  return comparison.summary();
}

TEST(KernelComparison, SummaryNamesTheFailingKernelAndTheRepetitionsNeeded) {
  EXPECT_EQ(answer_of(2, 2, 0),
            "fails on lab@none (2 of 2), not on lab (0 of 2); too few to be sure: --repeat 4");
  EXPECT_EQ(answer_of(4, 0, 4),
            "fails on lab (4 of 4), not on lab@none (0 of 4); 97.1 % sure that the rates differ");
  EXPECT_EQ(answer_of(3, 3, 3), "fails on lab@none (3 of 3) and on lab (3 of 3); no difference shows");
  EXPECT_EQ(answer_of(3, 0, 0), "fails neither on lab@none (0 of 3) nor on lab (0 of 3)");
  EXPECT_EQ(answer_of(0, 0, 0), "has no verdict on lab@none");
}

TEST(KernelComparison, NeverShowsHundredPercent) {
  KernelComparison comparison = make_comparison(false);
  for (int i = 0; i < 60; ++i) {
    comparison.add(i, 0, result(Verdict::fail));
    comparison.add(i, 1, result(Verdict::pass));
  }
  EXPECT_EQ(comparison.text(),
            "60 of 60 failed on lab@none, 0 of 60 on lab; 99.9 % sure that the rates differ");
}

TEST(KernelComparison, StopsIfTheyDiffer) {
  KernelComparison comparison = make_comparison(true);
  int pairs = 0;
  for (; !comparison.is_decided(); ++pairs) {
    comparison.add(pairs, 1, result(Verdict::pass));
    comparison.add(pairs, 0, result(Verdict::fail));
  }
  EXPECT_LE(pairs, 8);
  EXPECT_THAT(comparison.text(),
              StartsWith(fmt::format("{0} of {0} failed on lab@none, 0 of {0} on lab; 9", pairs)));
}

TEST(KernelComparison, StopsIfTheyAreSimilar) {
  KernelComparison comparison = make_comparison(true);
  int pairs = 0;
  for (; !comparison.is_decided(); ++pairs)
    for (const size_t kernel : {0U, 1U}) comparison.add(pairs, kernel, result(Verdict::pass));
  EXPECT_TRUE(comparison.rates_are_equal_within_tolerance());
  EXPECT_FALSE(comparison.rates_differ_significantly());
  EXPECT_GT(pairs, 40);
  EXPECT_LT(pairs, 80);
  EXPECT_THAT(comparison.text(),
              HasSubstr("0 % sure that the rates differ; 95 % sure that they differ by at most 10 points"));
}

TEST(KernelComparison, ResultDoesNotDependOnTheOrderInWhichTrialsFinish) {
  KernelComparison in_turn = make_comparison(true);
  KernelComparison mixed = make_comparison(true);
  std::mt19937_64 random(4);
  std::vector<std::pair<int64_t, size_t>> trials;
  std::vector<Verdict> verdicts;
  for (int pair = 0; pair < 30; ++pair)
    for (const size_t kernel : {0U, 1U}) {
      trials.emplace_back(pair, kernel);
      verdicts.push_back(random() % (kernel == 0 ? 3 : 9) == 0 ? Verdict::fail : Verdict::pass);
      in_turn.add(pair, kernel, result(verdicts.back()));
    }
  std::shuffle(trials.begin(), trials.end(), random);
  for (const auto& [pair, kernel] : trials)
    mixed.add(pair, kernel, result(verdicts[static_cast<size_t>(pair) * 2 + kernel]));
  EXPECT_EQ(mixed.confidence_that_rates_differ(), in_turn.confidence_that_rates_differ());
  EXPECT_GT(in_turn.confidence_that_rates_differ(), 0);
}

TEST(KernelComparison, IgnoresPairsWithoutVerdict) {
  KernelComparison comparison = make_comparison(true);
  comparison.add(0, 0, result(Verdict::error));
  comparison.add(0, 1, result(Verdict::pass));
  for (int pair = 1; pair < 9; ++pair) {
    comparison.add(pair, 0, result(Verdict::fail));
    comparison.add(pair, 1, result(Verdict::pass));
  }
  EXPECT_TRUE(comparison.rates_differ_significantly());
}

TEST(KernelComparison, GivesUpAKernelWithoutVerdicts) {
  KernelComparison comparison = make_comparison(true);
  for (int pair = 0; pair < 3; ++pair) {
    EXPECT_FALSE(comparison.is_decided()) << pair;
    comparison.add(pair, 0, result(Verdict::error));
    comparison.add(pair, 1, result(Verdict::pass));
  }
  EXPECT_TRUE(comparison.is_decided());
  EXPECT_THAT(comparison.text(), HasSubstr("given up after 3 pairs in a row without two verdicts"));
}

TEST(KernelComparison, OrderWithinPairsDependsOnTheSeed) {
  int a_first = 0;
  for (int64_t pair = 0; pair < 1000; ++pair) {
    EXPECT_NE(kernel_index_for_trial(7, pair, 0), kernel_index_for_trial(7, pair, 1));
    a_first += kernel_index_for_trial(7, pair, 0) == 0 ? 1 : 0;
  }
  EXPECT_GT(a_first, 420);
  EXPECT_LT(a_first, 580);
  int same = 0;
  for (int64_t pair = 0; pair < 1000; ++pair)
    same += kernel_index_for_trial(7, pair, 0) == kernel_index_for_trial(8, pair, 0) ? 1 : 0;
  EXPECT_LT(same, 600);
}

}  // namespace kernel_comparison_test
}  // namespace o2lab
