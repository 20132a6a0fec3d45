// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/comparison.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace comparison_test {

using testing::ElementsAre;
using testing::SizeIs;

std::vector<CaseResultSample> samples(const char* name, const char* verdict,
                                      const std::vector<double>& seconds) {
  std::vector<CaseResultSample> out;
  for (const double s : seconds) out.push_back({name, verdict, {{"stall", s}}});
  return out;
}

TEST(Comparison, ShowsTheShift) {
  // The differences b - a are at least 0.7, 0.8 or 0.9 s; all 16 are between 0.5 and 1.1.
  const RunSetComparison c =
      compare(samples("A.B", "pass", {5, 5.1, 5.2, 5.3}), samples("A.B", "pass", {5.8, 5.9, 6, 6.1}));
  ASSERT_THAT(c.intervals, SizeIs(1));
  EXPECT_EQ(c.intervals[0].text(), "slower by 0.80 s, 95 % CI 0.50 to 1.10 s");
  const RunSetComparison back =
      compare(samples("A.B", "pass", {5.8, 5.9, 6, 6.1}), samples("A.B", "pass", {5, 5.1, 5.2, 5.3}));
  EXPECT_EQ(back.intervals[0].text(), "faster by 0.80 s, 95 % CI 0.50 to 1.10 s");
}

TEST(Comparison, ShowsNoDifference) {
  const auto same = samples("A.B", "pass", {5, 5.1, 5.2, 5.3});
  EXPECT_EQ(compare(same, same).intervals[0].text(),
            "no difference shown (+0.00 s, 95 % CI -0.30 to 0.30 s)");
  const auto one = samples("A.B", "pass", {5});
  EXPECT_EQ(compare(one, one).intervals[0].text(),
            "too few to tell (1 and 1; 4 and 4 are enough), medians 5.00 and 5.00 s");
}

TEST(Comparison, FindsNewAndFixedFailures) {
  std::vector<CaseResultSample> a = {{"A.new", "pass", {}},   {"A.old", "fail", {}},  {"A.both", "fail", {}},
                                     {"A.gone", "pass", {}},  {"A.skip", "pass", {}}, {"A.flaky", "pass", {}},
                                     {"A.flaky", "fail", {}}, {"A.lab", "pass", {}}};
  std::vector<CaseResultSample> b = {{"A.new", "fail", {}},  {"A.old", "pass", {}},  {"A.both", "fail", {}},
                                     {"A.come", "pass", {}}, {"A.skip", "skip", {}}, {"A.flaky", "fail", {}},
                                     {"A.lab", "pass", {}},  {"A.lab", "error", {}}};
  const RunSetComparison c = compare(a, b);
  ASSERT_THAT(c.new_failures, SizeIs(1));
  EXPECT_EQ(c.new_failures[0].case_name, "A.new");
  ASSERT_THAT(c.fixed, SizeIs(1));
  EXPECT_EQ(c.fixed[0].case_name, "A.old");
  EXPECT_THAT(c.cases_only_in_a, ElementsAre("A.gone", "A.skip"));
  EXPECT_THAT(c.cases_only_in_b, ElementsAre("A.come"));
  EXPECT_EQ(c.common_case_count, 5);
}

TEST(Comparison, ComparesSingleRunsOverAllCases) {
  std::vector<CaseResultSample> a, b;
  for (int i = 1; i <= 8; ++i) {
    a.push_back({"A." + std::to_string(i), "pass", {{kWholeCaseIntervalName, 10.0 * i}}});
    b.push_back({"A." + std::to_string(i), "pass", {{kWholeCaseIntervalName, 11.0 * i}}});
  }
  const RunSetComparison c = compare(a, b);
  EXPECT_EQ(c.overall.at(0).text(), "slower by 10.0 %, 95 % CI 10.0 to 10.0 % (8 pairs)");
  EXPECT_EQ(c.overall.at(1).text(), "too few pairs to tell (0; 6 are enough)");
  EXPECT_EQ(compare(b, a).overall.at(0).text(), "faster by 9.1 %, 95 % CI 9.1 to 9.1 % (8 pairs)");
  EXPECT_EQ(compare(a, a).overall.at(0).text(),
            "no difference shown (+0.0 %, 95 % CI 0.0 to 0.0 %, 8 pairs)");
}

TEST(Comparison, IgnoresTimesOfFailedCases) {
  auto a = samples("A.B", "pass", {1, 2, 3, 4});
  auto b = a;
  b.push_back({"A.B", "fail", {{"stall", 1000}}});
  EXPECT_EQ(compare(a, b).intervals[0].seconds_in_b.size(), 4U);
}

CaseResultSample on(CaseResultSample one, const char* flavour, const char* topology) {
  one.flavour = flavour;
  one.topology = topology;
  return one;
}

TEST(Comparison, SeparatesKernelsAndTopologies) {
  const CaseResultSample quick{"A.B", "pass", {{kWholeCaseIntervalName, 16}}},
      slow{"A.B", "pass", {{kWholeCaseIntervalName, 97}}};
  const std::vector<CaseResultSample> both = {on(quick, "lab", "own"), on(slow, "lab", "kernel-defaults"),
                                              on(quick, "debug", "own")};
  const RunSetComparison same = compare(both, both);
  EXPECT_EQ(same.common_case_count, 3);
  ASSERT_THAT(same.intervals, SizeIs(3));
  for (const ComparedInterval& i : same.intervals) EXPECT_THAT(i.seconds_in_a, SizeIs(1)) << i.label();
  EXPECT_EQ(same.intervals[1].label(), "A.B on lab, kernel-defaults");
  const RunSetComparison part = compare({both[0]}, {both[1], both[2]});
  EXPECT_EQ(part.common_case_count, 0) << "it is unclear which of the two to compare with";
  EXPECT_THAT(part.cases_only_in_a, ElementsAre("A.B on lab, own"));
}

TEST(Comparison, ComparesAcrossKernelsIfTheSetsShareNone) {
  std::vector<CaseResultSample> lab = {on({"A.B", "pass", {}}, "lab", "own"),
                                       on({"A.D", "pass", {}}, "debug", "own")};
  std::vector<CaseResultSample> none = {on({"A.B", "fail", {}}, "lab@none", "own"), lab[1]};
  const RunSetComparison c = compare(lab, none);
  EXPECT_EQ(c.common_case_count, 2);
  ASSERT_THAT(c.new_failures, SizeIs(1));
  EXPECT_EQ(c.new_failures[0].label(), "A.B on lab, own against lab@none, own");
}

TEST(Comparison, IntervalsOfACaseCountOnce) {
  const auto side = [](double of_one) {
    std::vector<CaseResultSample> out = samples("A.6", "pass", {5});
    for (int i = 1; i <= 6; ++i) {
      CaseResultSample one{"A." + std::to_string(i), "pass", {}};
      for (int k = 0; k < 9; ++k)
        one.interval_seconds.emplace_back("i" + std::to_string(k), i == 1 ? of_one : 10);
      out.push_back(one);
    }
    return out;
  };
  const OverallDurationChange all = compare(side(10), side(20)).overall.at(1);
  EXPECT_EQ(all.compared_case_count, 6U) << "one pair per case, not 55 intervals";
}

TEST(Comparison, CorrectsForMultipleTests) {
  // p is 0.029 for 4 and 4 values that do not overlap: not significant among 40 tests, unless most of them
  // are like that.
  const auto side = [](int moved, double by) {
    std::vector<CaseResultSample> out;
    for (int k = 0; k < 4; ++k) {
      CaseResultSample one{"A.B", "pass", {}};
      for (int i = 0; i < 40; ++i)
        one.interval_seconds.emplace_back("i" + std::to_string(i), 5 + 0.1 * k + (i < moved ? by : 0));
      out.push_back(one);
    }
    return out;
  };
  const RunSetComparison one = compare(side(1, 0), side(1, 3));
  EXPECT_NEAR(one.intervals[0].p_value, 2.0 / 70, 1e-9);
  EXPECT_TRUE(one.intervals[0].shift.is_significant());
  EXPECT_FALSE(one.intervals[0].is_significant);
  EXPECT_EQ(
      one.multiple_testing_text(),
      "1 of 40 intervals differ if each is tested alone, up to 2 by chance; corrected for multiple tests (Benjamini-Hochberg, 5 %): none");
  const RunSetComparison most = compare(side(30, 0), side(30, 3));
  EXPECT_EQ(most.significant_corrected, 30U);
  EXPECT_EQ(compare(samples("A.B", "pass", {5}), samples("A.B", "pass", {5})).multiple_testing_text(), "");
}

TEST(Comparison, NewFailuresHaveAProbability) {
  const std::vector<CaseResultSample> before(4, CaseResultSample{"A.B", "pass", {}}),
      now(4, CaseResultSample{"A.B", "fail", {}});
  EXPECT_NEAR(compare(before, now).new_failures.at(0).p_value, 2.0 / 70, 1e-9);
  EXPECT_EQ(compare({before[0]}, {now[0]}).new_failures.at(0).p_value, 1)
      << "one run on each side is no evidence";
}

}  // namespace comparison_test
}  // namespace o2lab
