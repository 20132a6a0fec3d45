// SPDX-License-Identifier: GPL-2.0-or-later
// The metrics of `o2lab bench`, and their output as a table or as JSON.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "judge/result.h"
#include "stats/statistics.h"

namespace o2lab {

/// One row of the result table: a metric with its value in each round, and its goal.
struct BenchMetric {
  std::string name;  ///< "a / b" for a ratio; "…_s" for a time in seconds
  double goal = 0;
  std::vector<double> values = {};  ///< one per round; empty if it could not be measured
  bool bound = false;               ///< the goal applies to every round instead of the median
  std::string missing = {};         ///< the reason why there are no values, with a remedy

  bool measured() const { return !values.empty(); }
  double ratio() const { return median(values); }
  double min_value() const;
  double max_value() const;
  /// True if the goal is met or nothing was measured.
  bool ok() const;
};

/// Formats the table as text, with a heading and one line per metric.
std::string bench_table(const std::vector<BenchMetric>& metrics);
/// Returns `[{"name","ratio","min","max","n","goal"}]`. Metrics that were not measured are omitted.
nlohmann::ordered_json bench_json(const std::vector<BenchMetric>& metrics);

/// Returns the CPU time of the runner divided by that of its QEMU processes in a finished run. The metric has
/// no value if the run did not record CPU times.
BenchMetric runner_cpu_metric(const RunResult& run);
/// Returns the measured time divided by the upper bound, for each timed interval that has such a bound. There
/// is one metric per case and interval name, with one value per measurement.
std::vector<BenchMetric> bound_metrics(const RunResult& run);

}  // namespace o2lab
