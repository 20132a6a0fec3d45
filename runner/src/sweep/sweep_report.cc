// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/count_text.h"
#include "base/strings.h"
#include "report/text.h"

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
  std::vector<SweepPoint> out = state.points;
  std::erase_if(out, [&](const SweepPoint& point) { return point.scenario != scenario; });
  std::ranges::sort(out, {}, &SweepPoint::name);
  return out;
}

std::string status_of_finding(const SweepState& state, const SweepFinding& finding) {
  const auto count = std::ranges::count(state.points, finding.name, &SweepPoint::cause);
  return fmt::format("{}, {}", format_count_with_noun(count, "point"),
                     finding.repetition.empty() ? "not repeated yet" : finding.repetition);
}

std::string html_of_scenario(const std::string& scenario, const std::vector<SweepPoint>& points) {
  std::string counts, rows;
  for (const OutcomeColumn& column : kOutcomeColumns)
    if (const auto count = std::ranges::count(points, column.outcome, &SweepPoint::outcome))
      counts += fmt::format(R"( <span class="badge {}">{} {}</span>)", column.badge, count, column.title);
  for (const SweepPoint& point : points) {
    const OutcomeColumn& column = *std::ranges::find(kOutcomeColumns, point.outcome, &OutcomeColumn::outcome);
    rows += fmt::format(
        R"(<tr><td><span class="badge {}">{}</span></td><td title="{}">{} <span class="soft">{}</span></td></tr>)",
        column.badge, column.title, escape_html("fault " + point.fault().text()), escape_html(point.name),
        escape_html(point.cause));
  }
  return fmt::format(R"(<details><summary><b>{}</b>{}</summary><table class="audits">{}</table></details>)",
                     escape_html(scenario), counts, rows);
}

}  // namespace

std::string sweep_summary(const SweepState& state) {
  size_t width = 8;
  for (const auto& entry : state.recorded_events) width = std::max(width, entry.first.size());
  std::string out = fmt::format("{:{}}  recorded  points", "scenario", width);
  for (const OutcomeColumn& column : kOutcomeColumns) out += fmt::format("  {}", column.title);
  for (const auto& [scenario, events] : state.recorded_events) {
    const std::vector<SweepPoint> points = points_of_scenario(state, scenario);
    out += fmt::format("\n{:{}}  {:8}  {:6}", scenario, width, events, points.size());
    for (const OutcomeColumn& column : kOutcomeColumns)
      out += fmt::format("  {:{}}", std::ranges::count(points, column.outcome, &SweepPoint::outcome),
                         std::strlen(column.title));
  }
  out += "\n";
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
      "<section><h2>Sweep: {}</h2><p>At each point, a node dies just before one of its messages or disk writes.</p>",
      format_count_with_noun(state.findings.size(), "distinct finding"));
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
    const OutcomeColumn& column = *std::ranges::find(kOutcomeColumns, point.outcome, &OutcomeColumn::outcome);
    out.push_back({"Sweep", point.full_name(), column.verdict,
                   point.cause.empty() ? column.title : point.cause, point.outcome == PointOutcome::known});
  }
  return out;
}

}  // namespace o2lab
