// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "base/error.h"

namespace o2lab {

namespace {

/// Rounds a metric to four decimal places for the JSON output.
double round_to_four_decimals(double value) {
  return std::round(value * 10000) / 10000;
}

double numeric_host_value(const std::map<std::string, std::string>& host_values, const char* key) {
  const auto found = host_values.find(key);
  return found == host_values.end() ? 0 : std::strtod(found->second.c_str(), nullptr);
}

}  // namespace

double BenchMetric::min_value() const {
  return *std::min_element(values.begin(), values.end());
}

double BenchMetric::max_value() const {
  return *std::max_element(values.begin(), values.end());
}

bool BenchMetric::meets_goal() const {
  return !measured() || (limit_applies_to_every_round ? max_value() : median_value()) <= max_acceptable_value;
}

std::string format_benchmark_table(const std::vector<BenchMetric>& metrics) {
  size_t width = 4;
  for (const BenchMetric& metric : metrics) width = std::max(width, metric.name.size());
  std::string out = fmt::format("{:<{}} {:>7} {:>7} {:>7} {:>4} {:>6}  {}\n", "name", width, "ratio", "min",
                                "max", "n", "goal", "ok");
  for (const BenchMetric& metric : metrics)
    if (metric.measured())
      out += fmt::format("{:<{}} {:>7.3f} {:>7.3f} {:>7.3f} {:>4} {:>6.2f}  {}\n", metric.name, width,
                         metric.median_value(), metric.min_value(), metric.max_value(), metric.values.size(),
                         metric.max_acceptable_value, metric.meets_goal() ? "yes" : "NO");
    else
      out += fmt::format("{:<{}} {:>7} {:>7} {:>7} {:>4} {:>6.2f}  {}\n", metric.name, width, "-", "-", "-",
                         0, metric.max_acceptable_value, metric.unavailable_reason);
  return out;
}

nlohmann::ordered_json bench_json(const std::vector<BenchMetric>& metrics) {
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  for (const BenchMetric& metric : metrics)
    if (metric.measured())
      out.push_back({{"name", metric.name},
                     {"ratio", round_to_four_decimals(metric.median_value())},
                     {"min", round_to_four_decimals(metric.min_value())},
                     {"max", round_to_four_decimals(metric.max_value())},
                     {"n", metric.values.size()},
                     {"goal", metric.max_acceptable_value}});
  return out;
}

BenchMetric runner_cpu_metric(const RunResult& run) {
  BenchMetric metric{.name = "runner_cpu / qemu_cpu over lab-test", .max_acceptable_value = 0.02};
  const double runner = numeric_host_value(run.host, "runner_cpu_s");
  const double qemu = numeric_host_value(run.host, "qemu_cpu_s");
  if (runner > 0 && qemu > 0)
    metric.values.push_back(runner / qemu);
  else
    metric.unavailable_reason = fmt::format("run {} has no CPU times", run.id);
  return metric;
}

std::vector<BenchMetric> timing_bound_metrics(const RunResult& run) {
  std::vector<BenchMetric> out;
  for (const CaseResult& one : run.cases)
    for (const Interval& interval : one.intervals) {
      if (!interval.measured || !interval.upper || *interval.upper <= Duration::zero()) continue;
      const std::string name = fmt::format("{}: {} / bound", one.full_name(), interval.name);
      auto known = std::find_if(out.begin(), out.end(),
                                [&](const BenchMetric& metric) { return metric.name == name; });
      if (known == out.end())
        known = out.insert(
            out.end(),
            BenchMetric{.name = name, .max_acceptable_value = 1.0, .limit_applies_to_every_round = true});
      known->values.push_back(to_seconds(*interval.measured) / to_seconds(*interval.upper));
    }
  return out;
}

}  // namespace o2lab
