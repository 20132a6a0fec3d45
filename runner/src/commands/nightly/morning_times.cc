// SPDX-License-Identifier: GPL-2.0-or-later
// Finds durations that changed, by rank tests corrected for the number of comparisons, and only if they
// changed more than those of the other cases did.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <tuple>

#include "commands/nightly/morning.h"

namespace o2lab {
namespace {

constexpr double min_relative_change = 0.1;  // smallest change to report, relative to the median before
constexpr double min_change_seconds = 0.1;   // smallest change to report, in seconds
constexpr size_t min_slack = 3;              // outliers that the comparison should tolerate on each side
constexpr size_t few_runs = 3;               // with fewer runs, a slow host may explain the change

using Runs = std::vector<MorningTime::Run>;
/// Case, accelerator and interval name. The accelerator matters because QEMU is many times slower without
/// KVM.
using TimeKey = std::tuple<CaseKey, std::string, std::string>;

struct Measured {
  Runs runs;
  size_t first_tonight = 0;
  const StoredCase* last = nullptr;
};
using AllTimes = std::map<TimeKey, Measured>;

void add(AllTimes& all, const StoredCase& one, bool tonight) {
  if (one.verdict != "pass") return;
  const auto put = [&](const std::string& name, Duration took) {
    const TimeKey key{key_of(one), one.accel, name};
    if (tonight && all.count(key) == 0) return;
    Measured& m = all[key];
    if (m.runs.empty() || m.runs.back().id != one.run) m.runs.push_back({one.run, one.started, {}});
    m.runs.back().seconds.push_back(to_seconds(took));
    if (!tonight) m.first_tonight = m.runs.size();
    m.last = &one;
  };
  put(kWholeCase, one.duration);
  for (const Interval& i : one.intervals)
    if (i.measured) put(i.name, *i.measured);
}

std::vector<double> values(const Runs& runs, size_t from, size_t to) {
  std::vector<double> out;
  for (size_t i = from; i < to; ++i) out.insert(out.end(), runs[i].seconds.begin(), runs[i].seconds.end());
  return out;
}

/// Chooses the first run of the later group to compare: tonight's first, or an earlier one if tonight has too
/// few measurements. Uses only the number of measurements, so that the values themselves cannot bias the
/// choice.
size_t first_compared_run(const Runs& runs, size_t first_tonight, double confidence) {
  size_t best = runs.size(), most = 0;
  for (size_t first = first_tonight; first > 0; --first) {
    const size_t left =
        shift_slack(values(runs, 0, first).size(), values(runs, first, runs.size()).size(), confidence);
    if (left > most) {
      most = left;
      best = first;
    }
    if (most >= min_slack || (most > 0 && best == first_tonight)) break;
  }
  return best;
}

/// Change of the duration of each case from the runs before `from` to those up to `until` (both start times),
/// as logarithms.
std::map<CaseKey, double> changes_of_cases(const AllTimes& all, const std::string& accel,
                                           const std::string& from, const std::string& until) {
  std::map<CaseKey, double> out;
  for (const auto& [key, m] : all) {
    if (std::get<2>(key) != kWholeCase || std::get<1>(key) != accel) continue;
    std::vector<double> before, now;
    for (const MorningTime::Run& run : m.runs) {
      if (run.started > until) continue;
      std::vector<double>& side = run.started < from ? before : now;
      side.insert(side.end(), run.seconds.begin(), run.seconds.end());
    }
    if (before.empty() || now.empty()) continue;
    const double was = median(before), is = median(now);
    if (was > 0 && is > 0) out[std::get<0>(key)] = std::log(is / was);
  }
  return out;
}

/// Factor by which the host alone may have slowed (or sped up) a case: the median change of the other cases.
/// In fewer than `few_runs` runs, the largest change except outliers, because a busy host does not slow all
/// cases evenly. At least 1 for slower, at most 1 for faster.
double host_factor(const std::vector<double>& others, size_t runs, bool slower) {
  if (others.empty()) return 1;
  double out = median(others);
  if (runs < few_runs && others.size() < 6) {
    out = slower ? *std::max_element(others.begin(), others.end())
                 : *std::min_element(others.begin(), others.end());
  } else if (runs < few_runs) {
    std::vector<double> off;
    for (const double one : others) off.push_back(std::abs(one - out));
    const double spread = 3 * 1.4826 * median(off);  // three standard deviations of a normal distribution
    out += slower ? spread : -spread;
  }
  return std::exp(slower ? std::max(out, 0.0) : std::min(out, 0.0));
}

/// Caches host_factor(). On a busy host every case needs it, and each call looks at all cases.
class HostFactors {
 public:
  explicit HostFactors(const AllTimes& all) : all_(all) {}

  double of(const TimeKey& key, const std::string& from, const std::string& until, size_t runs, bool slower) {
    const std::string& accel = std::get<1>(key);
    const auto [at, is_new] = periods_.try_emplace({accel, from, until});
    Period& period = at->second;
    if (is_new) period.changes = changes_of_cases(all_, accel, from, until);
    // Among many cases, one more does not move a median, so they share their factor.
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
  bool moved = false;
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
  RunComparison out{first, values(runs, 0, first), values(runs, first, runs.size()), {}};
  out.shift = shift_of(out.before, out.now, confidence);
  if (!is_relevant(out.shift, out.before)) return out;
  const bool slower = out.shift.median > 0;
  const double host = hosts.of(key, runs[first].started, runs.back().started, runs.size() - first, slower);
  std::vector<double> without_host = out.now;
  for (double& seconds : without_host) seconds /= host;
  const Shift own = shift_of(out.before, without_host, confidence);
  out.moved = is_relevant(own, out.before) && (own.median > 0) == slower;
  return out;
}

/// True if the report of the morning before could already show this change.
bool was_reported_before(HostFactors& hosts, const TimeKey& key, const Measured& m, double confidence,
                         bool slower) {
  if (m.first_tonight < 2) return false;
  const Runs runs(m.runs.begin(), m.runs.begin() + static_cast<std::ptrdiff_t>(m.first_tonight));
  const std::optional<RunComparison> seen = compare_runs(hosts, key, runs, runs.size() - 1, confidence);
  return seen && seen->moved && (seen->shift.median > 0) == slower;
}

/// Change of the duration of whole cases from earlier runs to tonight.
Overall overall_of(const AllTimes& all) {
  std::vector<double> ratios;
  for (const auto& [key, m] : all) {
    if (std::get<2>(key) != kWholeCase) continue;
    const double before = median(values(m.runs, 0, m.first_tonight));
    const double now = median(values(m.runs, m.first_tonight, m.runs.size()));
    if (before > 0 && now > 0) ratios.push_back(std::log(now / before));
  }
  return {kWholeCase, ratios.size(), shift_of_pairs(ratios)};
}

}  // namespace

MorningTimes morning_times(const std::vector<StoredCase>& tonight, const std::vector<StoredCase>& earlier) {
  AllTimes all;
  for (const StoredCase& one : earlier) add(all, one, false);
  for (const StoredCase& one : tonight) add(all, one, true);
  std::erase_if(all, [](const auto& one) { return one.second.first_tonight == one.second.runs.size(); });

  MorningTimes out;
  out.looked_at = all.size();
  out.confidence = 1 - (1 - kMorningConfidence) / static_cast<double>(std::max<size_t>(all.size(), 1));
  out.overall = overall_of(all);
  HostFactors hosts(all);
  for (const auto& [key, m] : all) {
    std::optional<RunComparison> seen = compare_runs(hosts, key, m.runs, m.first_tonight, out.confidence);
    if (!seen) ++out.too_few;
    if (!seen || !seen->moved) continue;
    const bool slower = seen->shift.median > 0;
    MorningTime found;
    found.key = std::get<0>(key);
    found.name = std::get<2>(key);
    found.runs = m.runs;
    found.since = seen->first;
    found.before = std::move(seen->before);
    found.now = std::move(seen->now);
    found.shift = seen->shift;
    found.shown_run = m.last->run;
    found.shown_folder = m.last->folder;
    found.is_new = !was_reported_before(hosts, key, m, out.confidence, slower);
    (slower ? out.slower : out.faster).push_back(std::move(found));
  }
  return out;
}

}  // namespace o2lab
