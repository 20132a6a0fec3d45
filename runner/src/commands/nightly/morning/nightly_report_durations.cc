// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the cases and intervals whose duration changed, for the nightly report. The Mann-Whitney rank test is
// used, corrected for the number of comparisons. A change is reported only if it exceeds the change of the
// other cases, which is attributed to the load of the host.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <tuple>

#include "commands/nightly/morning/nightly_report.h"

namespace o2lab {
namespace {

constexpr double kMinReportedRelativeChange =
    0.1;                                           // smallest change to report, relative to the median before
constexpr double kMinReportedChangeSeconds = 0.1;  // smallest change to report, in seconds
constexpr size_t kMinToleratedOutliersPerSide =
    3;  // outliers that the comparison should tolerate on each side
constexpr size_t kMinRunsToTrustMedianHostSpeed = 3;  // with fewer runs, a slow host may explain the change

using Runs = std::vector<DurationChange::Run>;
/// Identifies one measured duration: the case, the QEMU accelerator and the name of the interval. The
/// accelerator is included because QEMU is many times slower without KVM.
using DurationKey = std::tuple<CaseKey, std::string, std::string>;

struct DurationSeries {
  Runs runs;
  size_t first_tonight = 0;
  const StoredCase* last = nullptr;
};
using DurationSeriesMap = std::map<DurationKey, DurationSeries>;

void add_measurements(DurationSeriesMap& all_series, const StoredCase& result, bool tonight) {
  if (result.verdict != "pass") return;
  const auto record = [&](const std::string& name, Duration took) {
    const DurationKey key{key_of(result), result.qemu_accelerator, name};
    if (tonight && all_series.count(key) == 0) return;
    DurationSeries& series = all_series[key];
    if (series.runs.empty() || series.runs.back().id != result.run_id)
      series.runs.push_back({result.run_id, result.run_start_time, {}});
    series.runs.back().seconds.push_back(to_seconds(took));
    if (!tonight) series.first_tonight = series.runs.size();
    series.last = &result;
  };
  record(kWholeCaseIntervalName, result.duration);
  for (const Interval& i : result.intervals)
    if (i.measured) record(i.name, *i.measured);
}

std::vector<double> seconds_measured_in_runs(const Runs& runs, size_t from, size_t to) {
  std::vector<double> out;
  for (size_t i = from; i < to; ++i) out.insert(out.end(), runs[i].seconds.begin(), runs[i].seconds.end());
  return out;
}

/// Splits the runs into a baseline and a later group, and returns the index of the first run of the later
/// group. The later group normally is the latest nightly run, which starts at `first_tonight`. Earlier runs
/// are added to the group if it has too few measurements. Only the number of measurements decides, so that
/// the measured values cannot bias the split. Returns runs.size() if no split has enough measurements.
size_t choose_baseline_end_index(const Runs& runs, size_t first_tonight, double confidence) {
  size_t best = runs.size(), max_outliers = 0;
  for (size_t first = first_tonight; first > 0; --first) {
    const size_t outliers =
        tolerated_outliers(seconds_measured_in_runs(runs, 0, first).size(),
                           seconds_measured_in_runs(runs, first, runs.size()).size(), confidence);
    if (outliers > max_outliers) {
      max_outliers = outliers;
      best = first;
    }
    if (max_outliers >= kMinToleratedOutliersPerSide || (max_outliers > 0 && best == first_tonight)) break;
  }
  return best;
}

/// Returns ln(later median / earlier median) of the total duration of each case. The earlier median covers
/// the runs that started before `from`, the later median those that started between `from` and `until`.
std::map<CaseKey, double> log_duration_ratio_by_case(const DurationSeriesMap& all, const std::string& accel,
                                                     const std::string& from, const std::string& until) {
  std::map<CaseKey, double> out;
  for (const auto& [key, series] : all) {
    if (std::get<2>(key) != kWholeCaseIntervalName || std::get<1>(key) != accel) continue;
    std::vector<double> before, now;
    for (const DurationChange::Run& run : series.runs) {
      if (run.started > until) continue;
      std::vector<double>& side = run.started < from ? before : now;
      side.insert(side.end(), run.seconds.begin(), run.seconds.end());
    }
    if (before.empty() || now.empty()) continue;
    const double median_before = median(before), median_now = median(now);
    if (median_before > 0 && median_now > 0) out[std::get<0>(key)] = std::log(median_now / median_before);
  }
  return out;
}

/// Estimates the factor by which host load alone changed the duration of a case, from the log duration ratios
/// of the other cases. The estimate is normally their median. If the change covers fewer than
/// kMinRunsToTrustMedianHostSpeed runs, the estimate is their most extreme ratio apart from outliers, because
/// a busy host does not slow down all cases evenly. The result is at least 1 if `slower` is set, otherwise at
/// most 1.
double estimate_host_slowdown_factor(const std::vector<double>& other_log_ratios, size_t run_count,
                                     bool slower) {
  if (other_log_ratios.empty()) return 1;
  double out = median(other_log_ratios);
  if (run_count < kMinRunsToTrustMedianHostSpeed && other_log_ratios.size() < 6) {
    out = slower ? *std::max_element(other_log_ratios.begin(), other_log_ratios.end())
                 : *std::min_element(other_log_ratios.begin(), other_log_ratios.end());
  } else if (run_count < kMinRunsToTrustMedianHostSpeed) {
    std::vector<double> deviations;
    for (const double one : other_log_ratios) deviations.push_back(std::abs(one - out));
    const double spread =
        3 * 1.4826 * median(deviations);  // three standard deviations of a normal distribution
    out += slower ? spread : -spread;
  }
  return std::exp(slower ? std::max(out, 0.0) : std::min(out, 0.0));
}

/// Caches the results of estimate_host_slowdown_factor(). On a busy host the factor is needed for every case,
/// and each calculation reads the durations of all cases.
class HostSlowdownCache {
 public:
  explicit HostSlowdownCache(const DurationSeriesMap& all) : all_(all) {}

  double factor_for(const DurationKey& key, const std::string& from, const std::string& until, size_t runs,
                    bool slower) {
    const std::string& accel = std::get<1>(key);
    const auto [at, is_new] = periods_.try_emplace({accel, from, until});
    Period& period = at->second;
    if (is_new) period.changes = log_duration_ratio_by_case(all_, accel, from, until);
    // The factor for a case normally excludes that case's own change. With many cases, one case hardly
    // affects the median, so all cases share one cached factor.
    const bool shared = period.changes.size() > kManyCases;
    const std::pair<bool, bool> kind{runs < kMinRunsToTrustMedianHostSpeed, slower};
    if (shared && period.factors.contains(kind)) return period.factors[kind];
    std::vector<double> others;
    for (const auto& [other, change] : period.changes)
      if (shared || other != std::get<0>(key)) others.push_back(change);
    return period.factors[kind] = estimate_host_slowdown_factor(others, runs, slower);
  }

 private:
  static constexpr size_t kManyCases = 200;
  struct Period {
    std::map<CaseKey, double> changes;
    std::map<std::pair<bool, bool>, double> factors;
  };
  const DurationSeriesMap& all_;
  std::map<std::tuple<std::string, std::string, std::string>, Period> periods_;
};

struct BaselineComparison {
  size_t first;
  std::vector<double> before, now;
  LocationShift shift;
  bool changed = false;
};

bool is_significant_and_large_shift(const LocationShift& shift, const std::vector<double>& before) {
  return shift.is_significant() &&
         std::abs(shift.median) >=
             std::max(kMinReportedChangeSeconds, kMinReportedRelativeChange * median(before));
}

/// Tests whether a duration differs between the baseline runs and the later runs, after correcting for host
/// load. choose_baseline_end_index() splits the runs. Returns nullopt if there are too few measurements.
std::optional<BaselineComparison> compare_durations_with_baseline(HostSlowdownCache& host_slowdowns,
                                                                  const DurationKey& key, const Runs& runs,
                                                                  size_t first_tonight, double confidence) {
  const size_t first = choose_baseline_end_index(runs, first_tonight, confidence);
  if (first == runs.size()) return std::nullopt;
  BaselineComparison out{first,
                         seconds_measured_in_runs(runs, 0, first),
                         seconds_measured_in_runs(runs, first, runs.size()),
                         {}};
  out.shift = estimate_location_shift(out.before, out.now, confidence);
  if (!is_significant_and_large_shift(out.shift, out.before)) return out;
  const bool slower = out.shift.median > 0;
  const double host =
      host_slowdowns.factor_for(key, runs[first].started, runs.back().started, runs.size() - first, slower);
  std::vector<double> without_host = out.now;
  for (double& seconds : without_host) seconds /= host;
  const LocationShift adjusted = estimate_location_shift(out.before, without_host, confidence);
  out.changed = is_significant_and_large_shift(adjusted, out.before) && (adjusted.median > 0) == slower;
  return out;
}

/// Returns whether the duration had already changed in the same direction before the latest nightly run, so
/// that the previous nightly report showed the change.
bool was_reported_before(HostSlowdownCache& host_slowdowns, const DurationKey& key,
                         const DurationSeries& series, double confidence, bool slower) {
  if (series.first_tonight < 2) return false;
  const Runs runs(series.runs.begin(),
                  series.runs.begin() + static_cast<std::ptrdiff_t>(series.first_tonight));
  const std::optional<BaselineComparison> comparison =
      compare_durations_with_baseline(host_slowdowns, key, runs, runs.size() - 1, confidence);
  return comparison && comparison->changed && (comparison->shift.median > 0) == slower;
}

/// Returns the typical relative change of the cases' total durations from the earlier runs to the latest
/// nightly run.
OverallDurationChange overall_duration_change(const DurationSeriesMap& all) {
  std::vector<double> ratios;
  for (const auto& [key, series] : all) {
    if (std::get<2>(key) != kWholeCaseIntervalName) continue;
    const double before = median(seconds_measured_in_runs(series.runs, 0, series.first_tonight));
    const double now =
        median(seconds_measured_in_runs(series.runs, series.first_tonight, series.runs.size()));
    if (before > 0 && now > 0) ratios.push_back(std::log(now / before));
  }
  return {kWholeCaseIntervalName, ratios.size(), estimate_paired_location_shift(ratios)};
}

}  // namespace

DurationChanges find_duration_changes(const std::vector<StoredCase>& tonight,
                                      const std::vector<StoredCase>& earlier) {
  DurationSeriesMap all;
  for (const StoredCase& one : earlier) add_measurements(all, one, false);
  for (const StoredCase& one : tonight) add_measurements(all, one, true);
  std::erase_if(all, [](const auto& one) { return one.second.first_tonight == one.second.runs.size(); });

  DurationChanges out;
  out.compared = all.size();
  out.confidence_level_per_interval =
      1 - (1 - kNightlyConfidence) / static_cast<double>(std::max<size_t>(all.size(), 1));
  out.overall = overall_duration_change(all);
  HostSlowdownCache host_slowdowns(all);
  for (const auto& [key, series] : all) {
    std::optional<BaselineComparison> comparison = compare_durations_with_baseline(
        host_slowdowns, key, series.runs, series.first_tonight, out.confidence_level_per_interval);
    if (!comparison) ++out.num_with_too_few_samples;
    if (!comparison || !comparison->changed) continue;
    const bool slower = comparison->shift.median > 0;
    DurationChange found;
    found.key = std::get<0>(key);
    found.interval_name = std::get<2>(key);
    found.runs = series.runs;
    found.first_changed_run_index = comparison->first;
    found.seconds_before = std::move(comparison->before);
    found.seconds_after = std::move(comparison->now);
    found.shift = comparison->shift;
    found.linked_run_id = series.last->run_id;
    found.linked_case_dir = series.last->case_dir;
    found.is_new =
        !was_reported_before(host_slowdowns, key, series, out.confidence_level_per_interval, slower);
    (slower ? out.slower : out.faster).push_back(std::move(found));
  }
  const double host_slowdown = std::exp(std::max(out.overall.shift.median, 0.0));
  for (DurationChange& phase : find_slower_phases(tonight, earlier, host_slowdown)) {
    std::erase_if(out.slower, [&](const DurationChange& one) {
      return one.key == phase.key && one.interval_name == phase.interval_name;
    });
    out.slower.insert(out.slower.begin(), std::move(phase));
  }
  return out;
}

}  // namespace o2lab
