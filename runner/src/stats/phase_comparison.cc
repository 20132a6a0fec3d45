// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/phase_comparison.h"

#include <algorithm>

namespace o2lab {
namespace {

constexpr std::string_view kPhaseIntervalPrefix = "failover: ";
/// The load of the host changes short phases by less than this time.
constexpr double kMinPhaseSlowdownSeconds = 0.5;
constexpr double kMinPhaseSlowdownFraction = 0.1;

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

std::vector<ComparedPhase> PhaseComparison::compare() const {
  std::vector<ComparedPhase> out;
  for (const auto& [name, cases] : seconds_by_phase_and_case_) {
    ComparedPhase phase{name};
    std::vector<double> differences;
    for (const auto& [case_name, sides] : cases) {
      const auto& [base, tested] = sides;
      if (!base.empty() && !tested.empty()) phase.cases.push_back(case_name);
      for (size_t back = std::min(base.size(), tested.size()); back > 0; --back) {
        phase.base_seconds.push_back(base[base.size() - back]);
        phase.seconds.push_back(tested[tested.size() - back]);
        differences.push_back(phase.seconds.back() - phase.base_seconds.back());
      }
    }
    if (differences.empty()) continue;
    phase.shift = estimate_paired_location_shift(differences);
    phase.is_slower =
        phase.shift.has_interval &&
        phase.shift.confidence_interval.low >=
            std::max(kMinPhaseSlowdownSeconds, kMinPhaseSlowdownFraction * median(phase.base_seconds));
    out.push_back(std::move(phase));
  }
  return out;
}

}  // namespace o2lab
