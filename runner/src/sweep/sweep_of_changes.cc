// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_of_changes.h"

#include "base/text/count_text.h"

namespace o2lab {

SweepOfChanges::SweepOfChanges(ChangedFunctions functions, const SweepState& state, size_t planned_scenarios,
                               std::vector<std::string> uncompared_failures)
    : functions_(std::move(functions)),
      planned_scenarios_(planned_scenarios),
      recorded_scenarios_(state.recorded_events.size()),
      uncompared_failures_(std::move(uncompared_failures)) {
  for (const SweepPoint& point : state.points) {
    Points& points = point.disturbance == Disturbance::park ? parks_ : others_;
    ++points.planned;
    if (point.outcome == PointOutcome::not_run) ++points.not_run;
    if (point.was_reached()) ++points.reached;
    if (point.outcome == PointOutcome::failed) ++points.failed;
  }
}

std::string SweepOfChanges::text() const {
  if (functions_.changed.empty()) return "No task was parked: no function of a cluster module has changed.";
  if (lacks_recordings()) return "No task was parked: no scenario has a recording.";
  std::string out = parks_text();
  if (recorded_scenarios_ < planned_scenarios_)
    out += fmt::format(" The sweep omits {} without a recording.",
                       format_count_with_noun(planned_scenarios_ - recorded_scenarios_, "scenario"));
  if (functions_.omitted_count > 0)
    out += fmt::format(" The sweep omits {} beyond the first {}.",
                       format_count_with_noun(functions_.omitted_count, "function"),
                       ChangedFunctions::kMaxCount);
  return out;
}

std::string SweepOfChanges::parks_text() const {
  if (parks_.planned == 0) {
    std::string out = fmt::format("No task was parked: {} reached no call that may sleep in {}.",
                                  format_count_with_noun(recorded_scenarios_, "recorded scenario"),
                                  functions_.description());
    if (others_.planned > 0)
      out += fmt::format(" The sweep ran {} of {} at messages and disk writes.", others_.reached,
                         format_count_with_noun(others_.planned, "point"));
    return out;
  }
  std::string out = fmt::format("The sweep parked tasks at {} of {} in {}", parks_.reached,
                                format_count_with_noun(parks_.planned, "point"), functions_.description());
  if (others_.reached > 0)
    out += fmt::format(", and ran {} of {}", others_.reached,
                       format_count_with_noun(others_.planned, "other point"));
  if (parks_.not_run > 0) out += fmt::format(". It has not tried {} of the parks", parks_.not_run);
  return out + ".";
}

nlohmann::json SweepOfChanges::json() const {
  const auto points_json = [](const Points& points) {
    return nlohmann::json{{"planned", points.planned},
                          {"reached", points.reached},
                          {"failed", points.failed},
                          {"not_run", points.not_run}};
  };
  return {{"functions", functions_.changed},
          {"callers", functions_.callers},
          {"omitted_functions", functions_.omitted_count},
          {"planned_scenarios", planned_scenarios_},
          {"uncompared_failures", uncompared_failures_},
          {"recorded_scenarios", recorded_scenarios_},
          {"parks", points_json(parks_)},
          {"other_points", points_json(others_)}};
}

}  // namespace o2lab
