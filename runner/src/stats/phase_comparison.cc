// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/phase_comparison.h"

#include <algorithm>

namespace o2lab {
namespace {

constexpr std::string_view kPhaseIntervalPrefix = "failover: ";
/// The load of the host changes short phases by less than this time.
constexpr double kMinPhaseSlowdownSeconds = 0.5;
constexpr double kMinPhaseSlowdownFraction = 0.1;

void add_newest_pairs(ComparedPhase& phase, const std::string& case_name,
                      const std::array<std::vector<double>, 2>& sides) {
  const auto& [base, tested] = sides;
  const std::ptrdiff_t pairs = std::min(std::ssize(base), std::ssize(tested));
  if (pairs > 0) phase.cases.push_back(case_name);
  phase.base_seconds.insert(phase.base_seconds.end(), base.end() - pairs, base.end());
  phase.seconds.insert(phase.seconds.end(), tested.end() - pairs, tested.end());
}

void test_for_slowdown(ComparedPhase& phase, double host_slowdown) {
  std::vector<double> differences;
  for (size_t i = 0; i < phase.seconds.size(); ++i)
    differences.push_back(phase.seconds[i] - phase.base_seconds[i]);
  if (differences.empty()) return;
  phase.shift = estimate_paired_location_shift(differences);
  const double base = median(phase.base_seconds);
  phase.is_slower =
      phase.shift.has_interval && phase.shift.confidence_interval.low - (host_slowdown - 1) * base >=
                                      std::max(kMinPhaseSlowdownSeconds, kMinPhaseSlowdownFraction * base);
}

}  // namespace

double typical_seconds(std::vector<double> seconds) {
  std::ranges::sort(seconds);
  return seconds.at((seconds.size() - 1) / 2);
}

std::string phase_interval_name(const Incident& incident, FailoverPhase phase) {
  const bool depends_on_cause =
      phase != FailoverPhase::lock_recovery && phase != FailoverPhase::journal_replay;
  return std::string(kPhaseIntervalPrefix) + title_of(phase) +
         (depends_on_cause ? " (" + incident.cause_title() + ")" : "");
}

bool is_phase_interval_name(const std::string& name) {
  return name.starts_with(kPhaseIntervalPrefix);
}

std::vector<Interval> phase_intervals_of(const CaseResult& result) {
  std::map<std::string, std::vector<double>> seconds;
  for (const Incident& incident : result.incidents)
    for (const FailoverPhase phase : kFailoverPhases)
      if (const std::optional<Duration> took = incident.phase(phase).duration())
        seconds[phase_interval_name(incident, phase)].push_back(to_seconds(*took));
  std::vector<Interval> out;
  for (const auto& [name, values] : seconds)
    out.push_back(make_interval(name, std::chrono::round<Duration>(typical_seconds(values) * 1s), {}, {}));
  return out;
}

void to_json(nlohmann::json& out, const ComparedPhase& phase) {
  out = {{"name", phase.name},       {"cases", phase.cases},          {"base_seconds", phase.base_seconds},
         {"seconds", phase.seconds}, {"shift_s", phase.shift.median}, {"slower", phase.is_slower}};
}

void PhaseComparison::add(Side side, const std::string& case_name, const std::vector<Interval>& intervals) {
  for (const Interval& interval : intervals)
    if (interval.measured && is_phase_interval_name(interval.name))
      seconds_by_phase_and_case_[interval.name][case_name]
          .at(static_cast<size_t>(side))
          .push_back(to_seconds(*interval.measured));
}

std::vector<ComparedPhase> PhaseComparison::compare(double host_slowdown) const {
  std::vector<ComparedPhase> out;
  for (const auto& [name, cases] : seconds_by_phase_and_case_) {
    ComparedPhase pooled{name};
    for (const auto& [case_name, sides] : cases) add_newest_pairs(pooled, case_name, sides);
    test_for_slowdown(pooled, host_slowdown);
    if (!pooled.cases.empty()) out.push_back(pooled);
    if (pooled.is_slower) continue;
    // The other cases can hide a delay that only one of them meets.
    for (const auto& [case_name, sides] : cases) {
      ComparedPhase single{name};
      add_newest_pairs(single, case_name, sides);
      test_for_slowdown(single, host_slowdown);
      if (single.is_slower) out.push_back(std::move(single));
    }
  }
  return out;
}

}  // namespace o2lab
