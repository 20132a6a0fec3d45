// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/cost_comparison.h"

#include <fmt/format.h>

#include <cmath>

#include "stats/statistics.h"

namespace o2lab {

namespace {

/// The confidence with which a timing must be worse by kMaxCostFactor. Five runs on each side reach it only
/// if every run is that much worse than every run of the baseline.
constexpr double kCostTimingConfidence = 0.99;

std::vector<double> values_of_metric(const std::vector<MetricValues>& runs, const CostMetric& metric) {
  std::vector<double> out;
  for (const MetricValues& run : runs)
    if (const auto found = run.find(metric.key); found != run.end()) out.push_back(found->second);
  return out;
}

/// The quartiles keep a count that varies between runs from being reported, and ignore single outliers.
bool count_has_grown(const std::vector<double>& base, const std::vector<double>& values) {
  return median(values) > kMaxCostFactor * median(base) && quantile(values, 0.25) > quantile(base, 0.75);
}

/// Returns true if `larger` exceeds `smaller` by more than kMaxCostFactor, with kCostTimingConfidence.
bool is_significantly_larger(const std::vector<double>& larger, std::vector<double> smaller) {
  for (double& value : smaller) value *= kMaxCostFactor;
  const LocationShift shift = estimate_location_shift(smaller, larger, kCostTimingConfidence);
  return shift.has_interval && shift.confidence_interval.low > 0;
}

bool cost_has_grown(const CostMetric& metric, const std::vector<double>& base,
                    const std::vector<double>& values) {
  if (std::abs(median(values) - median(base)) < metric.min_change) return false;
  if (metric.kind == CostMetric::Kind::count) return count_has_grown(base, values);
  return metric.kind == CostMetric::Kind::rate ? is_significantly_larger(base, values)
                                               : is_significantly_larger(values, base);
}

std::string format_cost_value(const CostMetric& metric, double value) {
  return fmt::format("{:.{}f}", value, metric.kind == CostMetric::Kind::count ? 2 : 0);
}

}  // namespace

double CostComparison::factor() const {
  return metric.kind == CostMetric::Kind::rate ? base / value : value / base;
}

std::string CostComparison::change_text() const {
  return fmt::format("{} {} instead of {}{}", format_cost_value(metric, value), metric.label,
                     format_cost_value(metric, base),
                     accepted_for_fix.empty() ? "" : " (accepted for fix " + accepted_for_fix + ")");
}

std::string CostComparison::text() const {
  return case_name + ": " + change_text();
}

void to_json(nlohmann::json& out, const CostComparison& cost) {
  out = {{"case", cost.case_name},      {"metric", cost.metric.key},
         {"base", cost.base},           {"value", cost.value},
         {"base_runs", cost.base_runs}, {"runs", cost.runs},
         {"grown", cost.grown},         {"accepted", !cost.accepted_for_fix.empty()},
         {"text", cost.text()}};
  if (!cost.accepted_for_fix.empty()) out["fix"] = cost.accepted_for_fix;
}

std::vector<CostComparison> compare_costs(const std::string& case_name, const std::vector<MetricValues>& base,
                                          const std::vector<MetricValues>& runs) {
  std::vector<CostComparison> out;
  for (const CostMetric& metric : kCostMetrics) {
    const std::vector<double> before = values_of_metric(base, metric), after = values_of_metric(runs, metric);
    if (before.empty() || after.empty()) continue;
    out.push_back({.case_name = case_name,
                   .metric = metric,
                   .base = median(before),
                   .value = median(after),
                   .base_runs = before.size(),
                   .runs = after.size(),
                   .grown = cost_has_grown(metric, before, after)});
  }
  return out;
}

std::string cost_summary(const std::vector<MetricValues>& runs) {
  std::vector<std::string> medians;
  for (const CostMetric& metric : kCostMetrics) {
    const std::vector<double> values = values_of_metric(runs, metric);
    if (values.empty()) return "";
    medians.push_back(format_cost_value(metric, median(values)));
  }
  static_assert(kCostMetrics.size() == 5, "the text below names each metric, in the order of kCostMetrics");
  return fmt::format("{} writes, {} flushes, {} messages per operation; {} per second, slowest {} ms",
                     medians[0], medians[1], medians[2], medians[3], medians[4]);
}

}  // namespace o2lab
