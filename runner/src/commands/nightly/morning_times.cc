// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the durations that changed, for the nightly report. It uses rank tests that are corrected for the
// number of comparisons. A change is reported only if it is larger than the change of the other cases.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <tuple>

#include "commands/nightly/morning.h"

namespace o2lab {
namespace {

constexpr double min_relative_change = 0.1;   // smallest change to report, relative to the median before
constexpr double min_change_seconds = 0.1;    // smallest change to report, in seconds
constexpr size_t min_tolerated_outliers = 3;  // outliers that the comparison should tolerate on each side
constexpr size_t few_runs = 3;                // with fewer runs, a slow host may explain the change

using Runs = std::vector<DurationChange::Run>;
/// Case, accelerator and interval name. The accelerator matters because QEMU is many times slower without
/// KVM.
using TimeKey = std::tuple<CaseKey, std::string, std::string>;

struct TimeSeries {
  Runs runs;
  size_t first_tonight = 0;
  const StoredCase* last = nullptr;
};
using AllTimes = std::map<TimeKey, TimeSeries>;

void add_measurements(AllTimes& all, const StoredCase& one, bool tonight) {
  if (one.verdict != "pass") return;
  const auto record = [&](const std::string& name, Duration took) {
    const TimeKey key{key_of(one), one.accel, name};
    if (tonight && all.count(key) == 0) return;
    TimeSeries& m = all[key];
    if (m.runs.empty() || m.runs.back().id != one.run) m.runs.push_back({one.run, one.started, {}});
    m.runs.back().seconds.push_back(to_seconds(took));
    if (!tonight) m.first_tonight = m.runs.size();
    m.last = &one;
  };
  record(kWholeCase, one.duration);
  for (const Interval& i : one.intervals)
    if (i.measured) record(i.name, *i.measured);
}

std::vector<double> measurements_in(const Runs& runs, size_t from, size_t to) {
  std::vector<double> out;
  for (size_t i = from; i < to; ++i) out.insert(out.end(), runs[i].seconds.begin(), runs[i].seconds.end());
  return out;
}

/// Chooses the first run of the later group to compare: tonight's first, or an earlier one if tonight has too
/// few measurements. Uses only the number of measurements, so that the values themselves cannot bias the
/// choice.
size_t first_compared_run(const Runs& runs, size_t first_tonight, double confidence) {
  size_t best = runs.size(), max_outliers = 0;
  for (size_t first = first_tonight; first > 0; --first) {
    const size_t outliers = tolerated_outliers(measurements_in(runs, 0, first).size(),
                                               measurements_in(runs, first, runs.size()).size(), confidence);
    if (outliers > max_outliers) {
      max_outliers = outliers;
      best = first;
    }
    if (max_outliers >= min_tolerated_outliers || (max_outliers > 0 && best == first_tonight)) break;
  }
  return best;
}

/// Returns the logarithm of the factor by which the duration of each case changed. Runs that started before
/// `from` are compared with runs that started between `from` and `until`.
std::map<CaseKey, double> changes_of_cases(const AllTimes& all, const std::string& accel,
                                           const std::string& from, const std::string& until) {
  std::map<CaseKey, double> out;
  for (const auto& [key, m] : all) {
    if (std::get<2>(key) != kWholeCase || std::get<1>(key) != accel) continue;
    std::vector<double> before, now;
    for (const DurationChange::Run& run : m.runs) {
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

/// Estimates the factor by which the host alone slowed down or sped up a case. The estimate is the median
/// change of the other cases. With fewer than `few_runs` runs, it is their largest change apart from
/// outliers, because a busy host does not slow down all cases evenly. The result is at least 1 if `slower` is
/// set, otherwise at most 1.
double host_factor(const std::vector<double>& others, size_t runs, bool slower) {
  if (others.empty()) return 1;
  double out = median(others);
  if (runs < few_runs && others.size() < 6) {
    out = slower ? *std::max_element(others.begin(), others.end())
                 : *std::min_element(others.begin(), others.end());
  } else if (runs < few_runs) {
    std::vector<double> deviations;
    for (const double one : others) deviations.push_back(std::abs(one - out));
    const double spread =
        3 * 1.4826 * median(deviations);  // three standard deviations of a normal distribution
    out += slower ? spread : -spread;
  }
  return std::exp(slower ? std::max(out, 0.0) : std::min(out, 0.0));
}

/// Caches host_factor(). On a busy host the factor is needed for every case, and each calculation reads all
/// cases.
class HostFactors {
 public:
  explicit HostFactors(const AllTimes& all) : all_(all) {}

  double factor_for(const TimeKey& key, const std::string& from, const std::string& until, size_t runs,
                    bool slower) {
    const std::string& accel = std::get<1>(key);
    const auto [at, is_new] = periods_.try_emplace({accel, from, until});
    Period& period = at->second;
    if (is_new) period.changes = changes_of_cases(all_, accel, from, until);
    // With many cases, leaving one out hardly changes the median, so all cases share one factor.
    const bool shared = period.changes.size() > kManyCases;
    const std::pair<bool, bool> kind{runs < few_runs, slower};
    if (shared && period.factors.contains(kind)) return period.factors[kind];
    std::vector<double> others;
    for (const auto& [other, change] : period.changes)
      if (shared || other != std::get<0>(key)) others.push_back(change);
    return period.factors[kind] = host_factor(others, runs, slower);
  }

 private:
  static constexpr size_t kManyCases = 200;
  struct Period {
    std::map<CaseKey, double> changes;
    std::map<std::pair<bool, bool>, double> factors;
  };
  const AllTimes& all_;
  std::map<std::tuple<std::string, std::string, std::string>, Period> periods_;
};

struct RunComparison {
  size_t first;
  std::vector<double> before, now;
  Shift shift;
  bool changed = false;
};

bool is_relevant(const Shift& shift, const std::vector<double>& before) {
  return shift.differs() &&
         std::abs(shift.median) >= std::max(min_change_seconds, min_relative_change * median(before));
}

/// Compares the runs from about `first_tonight` on with those before; nullopt if there are too few
/// measurements.
std::optional<RunComparison> compare_runs(HostFactors& hosts, const TimeKey& key, const Runs& runs,
                                          size_t first_tonight, double confidence) {
  const size_t first = first_compared_run(runs, first_tonight, confidence);
  if (first == runs.size()) return std::nullopt;
  RunComparison out{first, measurements_in(runs, 0, first), measurements_in(runs, first, runs.size()), {}};
  out.shift = shift_of(out.before, out.now, confidence);
  if (!is_relevant(out.shift, out.before)) return out;
  const bool slower = out.shift.median > 0;
  const double host =
      hosts.factor_for(key, runs[first].started, runs.back().started, runs.size() - first, slower);
  std::vector<double> without_host = out.now;
  for (double& seconds : without_host) seconds /= host;
  const Shift adjusted = shift_of(out.before, without_host, confidence);
  out.changed = is_relevant(adjusted, out.before) && (adjusted.median > 0) == slower;
  return out;
}

/// Returns whether the previous nightly report could already show this change.
bool was_reported_before(HostFactors& hosts, const TimeKey& key, const TimeSeries& m, double confidence,
                         bool slower) {
  if (m.first_tonight < 2) return false;
  const Runs runs(m.runs.begin(), m.runs.begin() + static_cast<std::ptrdiff_t>(m.first_tonight));
  const std::optional<RunComparison> comparison = compare_runs(hosts, key, runs, runs.size() - 1, confidence);
  return comparison && comparison->changed && (comparison->shift.median > 0) == slower;
}

/// Returns the change of the total duration of the cases between earlier runs and tonight.
OverallChange overall_change(const AllTimes& all) {
  std::vector<double> ratios;
  for (const auto& [key, m] : all) {
    if (std::get<2>(key) != kWholeCase) continue;
    const double before = median(measurements_in(m.runs, 0, m.first_tonight));
    const double now = median(measurements_in(m.runs, m.first_tonight, m.runs.size()));
    if (before > 0 && now > 0) ratios.push_back(std::log(now / before));
  }
  return {kWholeCase, ratios.size(), shift_of_pairs(ratios)};
}

}  // namespace

DurationChanges find_duration_changes(const std::vector<StoredCase>& tonight,
                                      const std::vector<StoredCase>& earlier) {
  AllTimes all;
  for (const StoredCase& one : earlier) add_measurements(all, one, false);
  for (const StoredCase& one : tonight) add_measurements(all, one, true);
  std::erase_if(all, [](const auto& one) { return one.second.first_tonight == one.second.runs.size(); });

  DurationChanges out;
  out.looked_at = all.size();
  out.confidence = 1 - (1 - kNightlyConfidence) / static_cast<double>(std::max<size_t>(all.size(), 1));
  out.overall = overall_change(all);
  HostFactors hosts(all);
  for (const auto& [key, m] : all) {
    std::optional<RunComparison> comparison =
        compare_runs(hosts, key, m.runs, m.first_tonight, out.confidence);
    if (!comparison) ++out.too_few;
    if (!comparison || !comparison->changed) continue;
    const bool slower = comparison->shift.median > 0;
    DurationChange found;
    found.key = std::get<0>(key);
    found.name = std::get<2>(key);
    found.runs = m.runs;
    found.since = comparison->first;
    found.before = std::move(comparison->before);
    found.now = std::move(comparison->now);
    found.shift = comparison->shift;
    found.linked_run = m.last->run;
    found.linked_folder = m.last->folder;
    found.is_new = !was_reported_before(hosts, key, m, out.confidence, slower);
    (slower ? out.slower : out.faster).push_back(std::move(found));
  }
  return out;
}

}  // namespace o2lab
