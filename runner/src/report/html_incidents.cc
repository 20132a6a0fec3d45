// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html_incidents.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <set>

#include "base/count_text.h"
#include "report/incident_groups.h"
#include "report/legs.h"
#include "report/text.h"
#include "stats/phase_comparison.h"

namespace o2lab {
namespace {

constexpr size_t kMaxBarsPerGroup = 4;
constexpr int kIncidentBarPitch = 12;

/// Only a failed case is marked, because a case may change the timeouts or restart a node early.
bool has_missed_bound(const CaseIncident& one, const IncidentPhase& phase) {
  return one.result->failed() && phase.end && phase.latest_end &&
         (phase.end < phase.earliest_end || phase.end > phase.latest_end);
}

bool has_missed_any_bound(const CaseIncident& one) {
  return std::ranges::any_of(one.incident->phases,
                             [&](const IncidentPhase& phase) { return has_missed_bound(one, phase); });
}

double bar_seconds(const CaseIncident& one) {
  Duration last = one.incident->died_at;
  for (const IncidentPhase& phase : one.incident->phases) last = std::max(last, phase.end.value_or(last));
  return to_seconds(last - one.incident->began_at());
}

/// Returns the shortest and the longest incident, some between them, and the first that missed a bound.
std::vector<CaseIncident> incidents_to_draw(std::vector<CaseIncident> all) {
  std::ranges::stable_sort(all, {}, bar_seconds);
  std::set<size_t> chosen;
  for (size_t i = 0; i < kMaxBarsPerGroup; ++i) chosen.insert(i * (all.size() - 1) / (kMaxBarsPerGroup - 1));
  if (const auto late = std::ranges::find_if(all, has_missed_any_bound); late != all.end())
    chosen.insert(static_cast<size_t>(late - all.begin()));
  std::vector<CaseIncident> out;
  for (const size_t index : chosen) out.push_back(all[index]);
  return out;
}

/// Returns a round length for the axis of one set-up.
double axis_seconds(const std::vector<IncidentGroup>& groups, const std::string& setup) {
  double longest = 0.1;
  for (const IncidentGroup& group : groups)
    if (group.setup == setup)
      for (const CaseIncident& one : group.members) longest = std::max(longest, 1.08 * bar_seconds(one));
  const double step = 0.4 * std::pow(10, std::floor(std::log10(longest)));
  return std::ceil(longest / step) * step;
}

std::string incident_bar_svg(const CaseIncident& one, int y, double axis) {
  const auto percent = [&](Duration at) {
    return std::clamp(100 * to_seconds(at - one.incident->began_at()) / axis, 0.0, 100.0);
  };
  const auto rect = [&](const char* style, Duration from, Duration to, int margin) {
    return fmt::format(R"(<rect class="{}" x="{:.2f}%" y="{}" width="{:.2f}%" height="{}"/>)", style,
                       percent(from), y + margin, std::max(percent(to) - percent(from), 0.4),
                       kIncidentBarPitch - 2 * margin);
  };
  std::string bounds, bars;
  std::string title = fmt::format("{}, node{}", display_name(*one.result), one.incident->node);
  for (const FailoverPhase which : kFailoverPhases) {
    const IncidentPhase& phase = one.incident->phase(which);
    if (!phase.duration()) continue;
    title += fmt::format("\n{}: {:.2f} s", title_of(which), to_seconds(*phase.duration()));
    if (phase.earliest_end && phase.latest_end)
      bounds += rect(has_missed_bound(one, phase) ? "limits missed" : "limits", *phase.earliest_end,
                     *phase.latest_end, 1);
    // The detection can overlap the fence, and is drawn behind it.
    bars.insert(which == FailoverPhase::detection ? 0 : bars.size(),
                which == FailoverPhase::first_operation ? rect(name_of(which), *phase.end, *phase.end, 1)
                                                        : rect(name_of(which), *phase.begin, *phase.end, 3));
  }
  return "<title>" + escape_html(title) + "</title>" + bounds + bars;
}

std::string setup_row_html(const std::string& setup, double axis) {
  std::string ticks;
  for (const int percent : {0, 25, 50, 75, 100})
    ticks += fmt::format(R"(<text class="tick{}" x="{}%" y="11">{:g} s</text>)",
                         percent == 0     ? " first"
                         : percent == 100 ? " last"
                                          : "",
                         percent, axis * percent / 100);
  return fmt::format(R"(<tr class="setup"><td colspan="6"><b>{}</b></td>)"
                     R"(<td class="plot"><svg width="100%" height="14">{}</svg></td></tr>)"
                     "\n",
                     escape_html(setup), ticks);
}

std::string phase_cell_html(const IncidentGroup& group, FailoverPhase phase,
                            const std::vector<double>& earlier) {
  const std::vector<double> seconds = group.seconds_of(phase);
  if (seconds.empty())
    return fmt::format(R"(<td class="num soft" title="{}">&ndash;</td>)",
                       escape_html(group.members.front().incident->phase(phase).absence_reason));
  std::string details;
  if (seconds.size() > 1)
    details = fmt::format("<div>{:.2f} to {:.2f} in {}</div>", std::ranges::min(seconds),
                          std::ranges::max(seconds), seconds.size());
  if (!earlier.empty()) details += fmt::format("<div>earlier {:.2f}</div>", typical_seconds(earlier));
  return fmt::format(R"(<td class="num" data-title="{}">{:.2f} s{}</td>)", title_of(phase),
                     typical_seconds(seconds), details);
}

/// Returns the durations that the group's cases had in earlier runs. `keys` are those of all cases.
std::vector<double> earlier_phase_seconds(const RunResult& run, const std::vector<CaseKey>& keys,
                                          const EarlierResults& earlier, const IncidentGroup& group,
                                          FailoverPhase phase) {
  std::set<std::pair<CaseKey, std::string>> wanted;
  for (const CaseIncident& one : group.members)
    wanted.emplace(keys.at(static_cast<size_t>(one.result - run.cases.data())),
                   phase_interval_name(*one.incident, phase));
  std::vector<double> out;
  for (const auto& key : wanted)
    for (auto [at, end] = earlier.phase_seconds.equal_range(key); at != end; ++at) out.push_back(at->second);
  return out;
}

}  // namespace

std::string run_incidents_html(const RunResult& run, const EarlierResults& earlier,
                               const std::function<std::string(const CaseResult&)>& link_to) {
  const std::vector<IncidentGroup> groups = group_incidents(run);
  if (groups.empty()) return "";
  const std::vector<CaseKey> keys = case_keys_of(run);
  std::string out =
      R"(<h2 id="failovers">Failover times</h2><table class="phases"><thead><tr><th>Cause</th>)";
  for (const FailoverPhase phase : kFailoverPhases)
    out += fmt::format(
        R"(<th class="num"><svg width="9" height="9"><rect class="{}" width="9" height="9"/></svg> {}</th>)",
        name_of(phase), title_of(phase));
  out += "<th>Time since the fault</th></tr></thead><tbody>\n";
  for (size_t i = 0; i < groups.size(); ++i) {
    const IncidentGroup& group = groups[i];
    const double axis = axis_seconds(groups, group.setup);
    if (i == 0 || group.setup != groups[i - 1].setup) out += setup_row_html(group.setup, axis);
    const auto missed = std::ranges::count_if(group.members, has_missed_any_bound);
    out +=
        fmt::format("<tr><td>{}<div>{}</div>{}</td>", escape_html(group.cause),
                    format_count_with_noun(group.members.size(), "death"),
                    missed == 0 ? "" : fmt::format(R"(<span class="late">{} out of bounds</span>)", missed));
    for (const FailoverPhase phase : kFailoverPhases)
      out += phase_cell_html(group, phase, earlier_phase_seconds(run, keys, earlier, group, phase));
    std::string bars;
    int y = 0;
    for (const CaseIncident& one : incidents_to_draw(group.members)) {
      bars += fmt::format(R"(<a href="{}">{}</a>)", link_to(*one.result), incident_bar_svg(one, y, axis));
      y += kIncidentBarPitch;
    }
    out += fmt::format(R"(<td class="plot"><svg width="100%" height="{}">{}</svg></td></tr>)"
                       "\n",
                       y, bars);
  }
  return out +
         R"(</tbody></table><p class="soft small">The figures are medians, with their ranges. The first operation and the detection of a disk timeout count from the fault, and the other phases from the end of the previous one. The bars are single deaths, from the shortest to the longest, and link to their cases. A frame shows when the timeouts let a phase end.</p>)"
         "\n";
}

std::string case_incidents_html(const CaseResult& result, const TimeOrigin& origin) {
  constexpr size_t kMaxIncidents = 20;
  if (result.incidents.empty()) return "";
  const auto time = [&](Duration at) { return origin.text(result.started + at, 2); };
  std::string out = fmt::format(R"(<details{}><summary>Phases of {}</summary><table class="incidents">)",
                                result.incidents.size() <= 2 ? " open" : "",
                                format_count_with_noun(result.incidents.size(), "death"));
  for (size_t i = 0; i < std::min(result.incidents.size(), kMaxIncidents); ++i) {
    const Incident& incident = result.incidents[i];
    out += fmt::format(
        R"(<tr><td><b>node{}, {}</b></td><td></td><td>dies at {}</td><td>fault{}: {}</td></tr>)"
        "\n",
        incident.node, escape_html(incident.cause_title()), time(incident.died_at),
        incident.fault_at ? " at " + time(*incident.fault_at) : " unknown", escape_html(incident.fault));
    for (const FailoverPhase which : kFailoverPhases) {
      const IncidentPhase& phase = incident.phase(which);
      out += phase.duration()
                 ? fmt::format(
                       R"(<tr><td>{}</td><td class="num">{:.2f} s</td><td>ends at {}</td><td>{}</td></tr>)",
                       title_of(which), to_seconds(*phase.duration()), time(*phase.end),
                       escape_html(phase.evidence))
                 : fmt::format(R"(<tr class="soft"><td>{}</td><td></td><td>absent</td><td>{}</td></tr>)",
                               title_of(which), escape_html(phase.absence_reason));
    }
  }
  out += "</table>";
  if (result.incidents.size() > kMaxIncidents) out += "<p>timing.json has the further deaths.</p>";
  return out + "</details>\n";
}

}  // namespace o2lab
