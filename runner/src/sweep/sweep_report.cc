// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "report/text/text.h"

namespace o2lab {

namespace {

struct OutcomeColumn {
  PointOutcome outcome;
  const char *title, *badge;
  Verdict verdict;
};
constexpr OutcomeColumn kOutcomeColumns[] = {
    {PointOutcome::passed, "passed", "pass", Verdict::pass},
    {PointOutcome::failed, "failed", "fail", Verdict::fail},
    {PointOutcome::known, "known bug", "skip", Verdict::fail},
    {PointOutcome::not_reached, "not reached", "skip", Verdict::skip},
    {PointOutcome::not_run, "not run", "", Verdict::skip}};

std::vector<SweepPoint> points_of_scenario(const SweepState& state, const std::string& scenario) {
  std::vector<SweepPoint> out;
  std::ranges::copy_if(state.points, std::back_inserter(out),
                       [&](const SweepPoint& point) { return point.scenario == scenario; });
  std::ranges::sort(out, {}, &SweepPoint::name);
  return out;
}

bool is_waiting_park(const SweepPoint& point) {
  return point.disturbance == Disturbance::park && point.outcome == PointOutcome::not_run;
}

std::string row_of_counts(const std::string& title, size_t width, const std::string& recorded,
                          const std::vector<SweepPoint>& points) {
  std::string out = fmt::format("{:{}}  {:>8}  {:6}", title, width, recorded, points.size());
  for (const OutcomeColumn& column : kOutcomeColumns)
    out += fmt::format("  {:{}}", std::ranges::count(points, column.outcome, &SweepPoint::outcome),
                       std::strlen(column.title));
  return out + "\n";
}

/// Is empty if the sweep has no parks.
std::string share_of_parked_places(const SweepState& state) {
  std::map<std::string, bool> was_parked;
  for (const SweepPoint& point : state.points)
    if (point.disturbance == Disturbance::park) was_parked[point.trigger.kind] |= point.was_reached();
  const auto parked = std::ranges::count_if(was_parked, [](const auto& place) { return place.second; });
  if (was_parked.empty()) return "";
  return fmt::format("{} of {} reached ({} %)", parked, format_count_with_noun(was_parked.size(), "place"),
                     100 * parked / std::ssize(was_parked));
}

std::string status_of_finding(const SweepState& state, const SweepFinding& finding) {
  if (finding.is_of_batch) return finding.repetition;
  const auto count = std::ranges::count(state.points, finding.name, &SweepPoint::cause);
  return fmt::format("{}, {}", count == 0 ? "without a disturbance" : format_count_with_noun(count, "point"),
                     finding.repetition.empty() ? "not repeated yet" : finding.repetition);
}

std::string html_of_scenario(const std::string& scenario, const std::vector<SweepPoint>& points) {
  std::string counts, rows;
  for (const OutcomeColumn& column : kOutcomeColumns)
    if (const auto count = std::ranges::count(points, column.outcome, &SweepPoint::outcome))
      counts += fmt::format(R"( <span class="badge {}">{} {}</span>)", column.badge, count, column.title);
  for (const SweepPoint& point : points) {
    if (is_waiting_park(point)) continue;
    const OutcomeColumn& column = *std::ranges::find(kOutcomeColumns, point.outcome, &OutcomeColumn::outcome);
    rows += fmt::format(
        R"(<tr><td><span class="badge {}">{}</span></td><td title="{}">{} <span class="soft">{}</span></td></tr>)",
        column.badge, column.title, escape_html("fault " + point.fault().text()), escape_html(point.name),
        escape_html(point.cause));
  }
  return fmt::format(R"(<details><summary><b>{}</b>{}</summary><table class="audits">{}</table></details>)",
                     escape_html(scenario), counts, rows);
}

std::string omitted_resets_text(const SweepState& state) {
  return fmt::format("the resets of o2net, because of the known bug {}; --known-bugs strict runs them",
                     state.resets_omitted_for);
}

}  // namespace

std::string sweep_summary(const SweepState& state) {
  size_t width = 9;
  for (const auto& entry : state.recorded_events) width = std::max(width, entry.first.size());
  std::string out = fmt::format("{:{}}  recorded  points", "scenario", width);
  for (const OutcomeColumn& column : kOutcomeColumns) out += fmt::format("  {}", column.title);
  out += "\n";
  for (const auto& [scenario, events] : state.recorded_events)
    out += row_of_counts(scenario, width, std::to_string(events), points_of_scenario(state, scenario));
  std::map<Disturbance, std::vector<SweepPoint>> by_disturbance;
  for (const SweepPoint& point : state.points) by_disturbance[point.disturbance].push_back(point);
  if (by_disturbance.size() > 1)
    for (const auto& [disturbance, points] : by_disturbance)
      out += row_of_counts(fmt::format("all {}", name_of(disturbance)), width, "", points);
  if (const std::string share = share_of_parked_places(state); !share.empty())
    out += fmt::format("parked    {}\n", share);
  if (!state.resets_omitted_for.empty()) out += fmt::format("omitted   {}\n", omitted_resets_text(state));
  std::map<std::string, int> known;
  for (const SweepPoint& point : state.points)
    if (point.outcome == PointOutcome::known) ++known[point.cause];
  for (const auto& [bug, count] : known) out += fmt::format("known     {} ({})\n", bug, count);
  for (const SweepFinding& finding : state.findings)
    out += fmt::format("finding   {}: {}\n", finding.name, status_of_finding(state, finding));
  return out;
}

std::string sweep_html(const SweepState& state) {
  std::string out = fmt::format(
      "<section><h2>Sweep: {}</h2><p>At each point, a node dies, a connection is reset, a message is held, or a task is parked.</p>",
      format_count_with_noun(state.findings.size(), "distinct finding"));
  if (const std::string share = share_of_parked_places(state); !share.empty())
    out += fmt::format("<p>Tasks were parked at {}.</p>", share);
  if (!state.resets_omitted_for.empty())
    out += fmt::format("<p>The sweep has omitted {}.</p>", escape_html(omitted_resets_text(state)));
  for (const auto& entry : state.recorded_events)
    out += html_of_scenario(entry.first, points_of_scenario(state, entry.first));
  for (const SweepFinding& finding : state.findings)
    out += fmt::format(
        R"(<h3>{0}</h3><p>{1}, first at {2}. <a href="findings/{0}/report.txt">report.txt</a>, <a href="findings/{0}/steps.sh">steps.sh</a></p><pre>{3}</pre>)",
        escape_html(finding.name), escape_html(status_of_finding(state, finding)),
        escape_html(finding.point.full_name()), escape_html(finding.text));
  return out + "</section>";
}

std::string sweep_headline(const SweepState& state) {
  if (state.points.empty()) return "The sweep has no points";
  std::string out;
  for (const OutcomeColumn& column : kOutcomeColumns) {
    const auto count = std::ranges::count(state.points, column.outcome, &SweepPoint::outcome);
    if (column.outcome == PointOutcome::passed)
      out += fmt::format("{} of {} passed", count, format_count_with_noun(state.points.size(), "point"));
    else if (count > 0)
      out += fmt::format(", {} {}", count, column.title);
  }
  return out;
}

std::vector<CountedTest> points_as_tests(const SweepState& state) {
  std::vector<CountedTest> out;
  for (const SweepPoint& point : state.points) {
    if (is_waiting_park(point)) continue;
    const OutcomeColumn& column = *std::ranges::find(kOutcomeColumns, point.outcome, &OutcomeColumn::outcome);
    out.push_back({"Sweep", point.full_name(), column.verdict,
                   point.cause.empty() ? column.title : point.cause, point.outcome == PointOutcome::known});
  }
  for (const SweepFinding& finding : state.findings)
    if (finding.is_of_batch)
      out.push_back({"Sweep", finding.point.full_name(), Verdict::fail, finding.name, false});
  return out;
}

}  // namespace o2lab
