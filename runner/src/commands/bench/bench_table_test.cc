// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_table.h"

#include <gmock/gmock.h>

#include "base/error.h"

namespace o2lab {
namespace bench_table_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

TEST(Median, OfOddAndEvenNumbers) {
  EXPECT_EQ(median({5}), 5);
  EXPECT_EQ(median({3, 1, 2}), 2);
  EXPECT_EQ(median({4, 1, 3, 2}), 2.5);
  EXPECT_THROW(median({}), Error);
}

TEST(BenchMetric, RatioUsesTheMedianAndBoundUsesTheMaximum) {
  BenchMetric metric{.name = "a / b", .max_acceptable_value = 2, .values = {1.5, 1.9, 2.6}};
  EXPECT_TRUE(metric.meets_goal());
  EXPECT_EQ(metric.min_value(), 1.5);
  EXPECT_EQ(metric.max_value(), 2.6);
  metric.limit_applies_to_every_round = true;
  EXPECT_FALSE(metric.meets_goal());
}

TEST(BenchMetric, GoalIsInclusive) {
  EXPECT_TRUE((BenchMetric{.name = "a / b", .max_acceptable_value = 2, .values = {2}}.meets_goal()));
  EXPECT_FALSE((BenchMetric{.name = "a / b", .max_acceptable_value = 2, .values = {2.001}}.meets_goal()));
}

TEST(BenchJson, HasTheDocumentedFields) {
  const auto json = bench_json({{.name = "a / b", .max_acceptable_value = 2, .values = {1, 3, 1.23456}}});
  EXPECT_EQ(json.dump(), R"([{"name":"a / b","ratio":1.2346,"min":1.0,"max":3.0,"n":3,"goal":2.0}])");
}

TEST(BenchJson, OmitsMetricsWithoutValues) {
  const std::vector<BenchMetric> metrics{
      {.name = "a / b", .max_acceptable_value = 2, .unavailable_reason = "run make lab-test"}};
  EXPECT_EQ(bench_json(metrics).dump(), "[]");
  EXPECT_THAT(format_benchmark_table(metrics), HasSubstr("run make lab-test"));
}

TEST(BenchTable, ShowsMissedGoals) {
  const std::string table =
      format_benchmark_table({{.name = "short / one", .max_acceptable_value = 2, .values = {1}},
                              {.name = "slow / quick", .max_acceptable_value = 2, .values = {2.5}}});
  EXPECT_EQ(table,
            "name           ratio     min     max    n   goal  ok\n"
            "short / one    1.000   1.000   1.000    1   2.00  yes\n"
            "slow / quick   2.500   2.500   2.500    1   2.00  NO\n");
}

TEST(RunnerCpu, IsTheRatioOfTheTotals) {
  RunResult run;
  run.host = {{"runner_cpu_s", "3.00"}, {"qemu_cpu_s", "200.00"}};
  EXPECT_THAT(runner_cpu_metric(run).values, ElementsAre(0.015));
}

TEST(RunnerCpu, IsMissingWithoutTotals) {
  RunResult run;
  run.host = {{"runner_cpu_s", "3.00"}};
  EXPECT_FALSE(runner_cpu_metric(run).measured());
}

TEST(Bounds, GiveOneMetricPerCaseAndInterval) {
  CaseResult one;
  one.suite = "Fencing";
  one.name = "Hung";
  one.intervals = {make_interval("node2: reset", 4s, 3s, 8s), make_interval("no upper bound", 4s, 3s, {}),
                   make_interval("never seen", {}, {}, 8s)};
  CaseResult again = one;
  again.intervals = {make_interval("node2: reset", 9s, 3s, 8s)};
  RunResult run;
  run.cases = {one, again};
  const std::vector<BenchMetric> metrics = timing_bound_metrics(run);
  ASSERT_THAT(metrics, SizeIs(1));
  EXPECT_EQ(metrics[0].name, "Fencing.Hung: node2: reset / bound");
  EXPECT_THAT(metrics[0].values, ElementsAre(0.5, 1.125));
  EXPECT_FALSE(metrics[0].meets_goal());
}

}  // namespace bench_table_test
}  // namespace o2lab
