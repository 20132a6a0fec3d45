// SPDX-License-Identifier: GPL-2.0-or-later
// The metrics of `o2lab bench`, and their output as a table or as JSON.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "judge/result.h"
#include "stats/statistics.h"

namespace o2lab {

/// One row of the benchmark table: a metric, its value in each round, and its goal, which is an upper limit.
struct BenchMetric {
  std::string name;  ///< "a / b" for a ratio; "…_s" for a time in seconds
  double max_acceptable_value = 0;
  std::vector<double> values = {};            ///< one value per round; empty if the metric was not measured
  bool limit_applies_to_every_round = false;  ///< if false, only the median must meet the goal
  std::string unavailable_reason = {};        ///< why the metric has no values, and how to fix that

  bool measured() const { return !values.empty(); }
  double median_value() const { return median(values); }
  double min_value() const;
  double max_value() const;
  /// True if the goal is met or nothing was measured.
  bool meets_goal() const;
};

/// Formats the table as text, with a heading and one line per metric.
std::string format_benchmark_table(const std::vector<BenchMetric>& metrics);
/// Returns a JSON array with one object per measured metric. The keys are name, ratio, min, max, n and goal.
nlohmann::ordered_json bench_json(const std::vector<BenchMetric>& metrics);

/// Returns the CPU time of the runner divided by that of its QEMU processes in a finished run. The metric has
/// no value if the run did not record CPU times.
BenchMetric runner_cpu_metric(const RunResult& run);
/// Some cases time an interval, such as the time until fencing, and check it against an upper bound. Returns
/// one metric per case and interval name. Each value is a measured time divided by its upper bound.
std::vector<BenchMetric> timing_bound_metrics(const RunResult& run);

}  // namespace o2lab
