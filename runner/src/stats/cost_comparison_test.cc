// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/cost_comparison.h"

#include <gtest/gtest.h>

#include <random>

namespace o2lab::cost_comparison_test {

std::vector<MetricValues> runs_with(const CostMetric& metric, const std::vector<double>& values) {
  std::vector<MetricValues> out;
  for (const double value : values) out.push_back({{metric.key, value}});
  return out;
}

bool has_grown(const CostMetric& metric, const std::vector<double>& base, const std::vector<double>& values) {
  return compare_costs("Cost.A", runs_with(metric, base), runs_with(metric, values)).at(0).grown;
}

TEST(CostComparison, OneRunDecidesACount) {
  EXPECT_TRUE(has_grown(kDiskWritesPerOp, {1}, {1.21}));
  EXPECT_FALSE(has_grown(kDiskWritesPerOp, {1}, {1.2}));
  EXPECT_FALSE(has_grown(kDiskWritesPerOp, {6}, {1}));
}

TEST(CostComparison, CountNearZeroNeedsAnAbsoluteChange) {
  EXPECT_FALSE(has_grown(kDiskFlushesPerOp, {0}, {0}));
  EXPECT_FALSE(has_grown(kDiskFlushesPerOp, {0.01}, {0.05}));
  EXPECT_TRUE(has_grown(kDiskFlushesPerOp, {0}, {1}));
}

TEST(CostComparison, ScatteredCountHasNotGrownButOneOutlierHidesNothing) {
  EXPECT_FALSE(has_grown(kMessagesPerOp, {2, 2, 2, 4, 4}, {2, 2, 4, 4, 4}));
  EXPECT_TRUE(has_grown(kMessagesPerOp, {2, 2, 2, 2, 9}, {2, 4, 4, 4, 4}));
}

TEST(CostComparison, TimingNeedsFiveRunsThatAreAllWorse) {
  EXPECT_FALSE(has_grown(kOpsPerSecond, {60, 61, 62, 63}, {10, 11, 12, 13}));
  EXPECT_TRUE(has_grown(kOpsPerSecond, {60, 61, 62, 63, 64}, {10, 11, 12, 13, 49}));
  EXPECT_FALSE(has_grown(kOpsPerSecond, {60, 61, 62, 63, 64}, {10, 11, 12, 13, 51}));
  EXPECT_FALSE(has_grown(kOpsPerSecond, {10, 11, 12, 13, 14}, {60, 61, 62, 63, 64}));
  EXPECT_TRUE(has_grown(kLongestStall, {50, 51, 52, 53, 54}, {900, 910, 920, 930, 940}));
  EXPECT_FALSE(has_grown(kLongestStall, {5, 6, 7, 8, 9}, {20, 21, 22, 23, 24}));
}

TEST(CostComparison, NoisyTimingsOfOneKernelAreRarelyReported) {
  std::mt19937 random(1);
  std::lognormal_distribution<double> noisy(4, 0.5);
  int false_alarms = 0;
  for (int i = 0; i < 2000; ++i) {
    std::vector<double> base(5), values(5);
    for (auto* side : {&base, &values})
      for (double& value : *side) value = noisy(random);
    false_alarms += has_grown(kOpsPerSecond, base, values) ? 1 : 0;
  }
  EXPECT_LE(false_alarms, 6);
}

TEST(CostComparison, ComparesOnlyCostMetricsThatBothSidesHave) {
  const MetricValues base{{"disk_writes_per_op", 1}, {"node_cpu_seconds", 1}};
  const MetricValues run{{"disk_writes_per_op", 6.5}, {"messages_per_op", 4}, {"node_cpu_seconds", 9}};
  EXPECT_EQ(nlohmann::json(compare_costs("Cost.A", {base}, {run})), nlohmann::json::parse(R"([{
      "case": "Cost.A", "metric": "disk_writes_per_op", "base": 1, "value": 6.5, "base_runs": 1, "runs": 1,
      "grown": true, "accepted": false, "text": "Cost.A: 6.50 disk writes per operation instead of 1.00"}])"));
  EXPECT_TRUE(compare_costs("Cost.A", {}, {run}).empty());
}

TEST(CostComparison, SummaryNamesEveryMetric) {
  EXPECT_EQ(cost_summary({{{"disk_writes_per_op", 1},
                           {"disk_flushes_per_op", 2},
                           {"messages_per_op", 3},
                           {"ops_per_second", 4},
                           {"longest_stall_ms", 5}}}),
            "1.00 writes, 2.00 flushes, 3.00 messages per operation; 4 per second, slowest 5 ms");
  EXPECT_EQ(cost_summary({MetricValues{{"node_cpu_seconds", 1}}}), "");
}

}  // namespace o2lab::cost_comparison_test
