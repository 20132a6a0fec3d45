// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/html_incidents.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <set>

#include "base/text/count_text.h"
#include "report/merge/legs.h"
#include "report/text/incident_groups.h"
#include "report/text/text.h"
#include "stats/phase_comparison.h"

namespace o2lab {
namespace {

constexpr int kIncidentBarPitch = 12;

bool ends_outside_bounds(const IncidentPhase& phase) {
  return phase.end && phase.latest_end && (phase.end < phase.earliest_end || phase.end > phase.latest_end);
}

/// The bounds count only in a failed case, because a case may change the timeouts or restart a node early.
bool has_missed_any_bound(const CaseIncident& one) {
  return one.result->failed() && std::ranges::any_of(one.incident->phases, ends_outside_bounds);
}

/// Returns the shortest, the median and the longest failover, and the first that has missed a bound.
std::vector<const CaseIncident*> incidents_to_draw(const IncidentGroup& group) {
  std::set<const CaseIncident*> chosen{&group.members.front(), &group.median(), &group.longest()};
  if (const auto late = std::ranges::find_if(group.members, has_missed_any_bound);
      late != group.members.end())
    chosen.insert(&*late);
  return {chosen.begin(), chosen.end()};
}

/// Returns a round length for the axis of one set-up.
double axis_seconds(const std::vector<IncidentGroup>& groups, const std::string& setup) {
  double longest = 0.1;
  for (const IncidentGroup& group : groups)
    if (group.setup == setup)
      for (const CaseIncident& one : group.members)
        longest = std::max(longest, 1.08 * one.spans.rounded_total_seconds());
  const double step = 0.4 * std::pow(10, std::floor(std::log10(longest)));
  return std::ceil(longest / step) * step;
}

std::string incident_bar_svg(const CaseIncident& one, int y, double axis) {
  const auto percent = [&](Duration at) {
    return std::clamp(100 * to_seconds(at - one.spans.spans().front().begin) / axis, 0.0, 100.0);
  };
  const auto rect = [&](const char* style, Duration from, Duration to, int margin) {
    return fmt::format(R"(<rect class="{}" x="{:.2f}%" y="{}" width="{:.2f}%" height="{}"/>)", style,
                       percent(from), y + margin, std::max(percent(to) - percent(from), 0.4),
                       kIncidentBarPitch - 2 * margin);
  };
  std::string bounds, bars;
  std::string title = fmt::format("{}, node{}", display_name(*one.result), one.incident->node);
  for (const FailoverSpan& span : one.spans.spans()) {
    const IncidentPhase& phase = one.incident->phase(span.phase);
    title += fmt::format("\n{}: {}", title_of(span.phase), phase_seconds_text(one.spans, span.phase, " s"));
    if (const bool is_outside = ends_outside_bounds(phase);
        phase.earliest_end && phase.latest_end && (!is_outside || one.result->failed()))
      bounds += rect(is_outside ? "limits missed" : "limits", *phase.earliest_end, *phase.latest_end, 1);
    bars += rect(name_of(span.phase), span.begin,
                 span.end.value_or(span.begin + std::chrono::round<Duration>(axis * 1s)), 3);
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
  return fmt::format(R"(<tr class="setup"><td colspan="{}"><b>{}</b></td>)"
                     R"(<td class="plot"><svg width="100%" height="14">{}</svg></td></tr>)"
                     "\n",
                     kFailoverPhases.size() + 3, escape_html(setup), ticks);
}

std::string phase_cell_html(const CaseIncident& one, FailoverPhase phase,
                            const std::vector<double>& earlier) {
  const IncidentPhase& whole = one.incident->phase(phase);
  const FailoverSpan* span = one.spans.find(phase);
  if (span == nullptr)
    return fmt::format(R"(<td class="num soft" title="{}">&ndash;</td>)", escape_html(whole.absence_reason));
  // The history has whole phases, which do not compare with the rest of one that has overlapped another.
  const bool is_whole = std::chrono::abs(span->begin - whole.begin.value_or(span->begin)) < 500ms;
  return fmt::format(
      R"(<td class="num{}" data-title="{}">{}{}</td>)", span->end ? "" : " late", title_of(phase),
      phase_seconds_text(one.spans, phase, " s"),
      is_whole && !earlier.empty() ? fmt::format("<div>earlier {:.2f}</div>", typical_seconds(earlier)) : "");
}

std::string total_cell_html(const char* title, const CaseIncident& one, const std::string& link) {
  return fmt::format(R"(<td class="num" data-title="{}"><a{} href="{}" title="{}, node{}">{}</a></td>)",
                     title, one.spans.total() ? "" : R"( class="late")", link,
                     escape_html(display_name(*one.result)), one.incident->node,
                     total_seconds_text(one.spans, " s"));
}

std::string case_phase_row_html(const CaseResult& result, const Incident& incident,
                                const FailoverSpans& spans, FailoverPhase which, const TimeOrigin& origin) {
  const IncidentPhase& phase = incident.phase(which);
  const std::optional<Duration> took = phase.duration();
  if (!took || !phase.end)
    return fmt::format(R"(<tr class="{}"><td>{}</td><td></td><td>{}</td><td>{}</td></tr>)",
                       phase.begin ? "late" : "soft", title_of(which),
                       phase.begin ? kPhaseWithoutEnd : "absent", escape_html(phase.absence_reason));
  const bool is_in_total = spans.find(which) != nullptr;
  return fmt::format(
      R"(<tr><td>{}</td><td class="num">{}</td><td>ends at {}</td><td>{}{}</td></tr>)", title_of(which),
      is_in_total ? phase_seconds_text(spans, which, " s") : "", origin.text(result.started + *phase.end, 2),
      escape_html(phase.evidence),
      is_in_total ? "" : fmt::format(" (took {:.2f} s, outside the total)", to_seconds(*took)));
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
      R"(<h2 id="failovers">Failover times</h2><table class="phases"><thead><tr><th>Fault</th>)";
  for (const FailoverPhase phase : kFailoverPhases)
    out += fmt::format(
        R"(<th class="num"><svg width="9" height="9"><rect class="{}" width="9" height="9"/></svg> {}</th>)",
        name_of(phase), title_of(phase));
  out += R"(<th class="num">median total</th><th class="num">longest total</th>)"
         "<th>Time since the fault</th></tr></thead><tbody>\n";
  for (size_t i = 0; i < groups.size(); ++i) {
    const IncidentGroup& group = groups[i];
    const double axis = axis_seconds(groups, group.setup);
    if (i == 0 || group.setup != groups[i - 1].setup) out += setup_row_html(group.setup, axis);
    const auto missed = std::ranges::count_if(group.members, has_missed_any_bound);
    out +=
        fmt::format("<tr><td>{}<div>{}</div>{}</td>", escape_html(group.fault),
                    format_count_with_noun(group.members.size(), "failover"),
                    missed == 0 ? "" : fmt::format(R"(<span class="late">{} out of bounds</span>)", missed));
    for (const FailoverPhase phase : kFailoverPhases)
      out += phase_cell_html(group.median(), phase, earlier_phase_seconds(run, keys, earlier, group, phase));
    out += total_cell_html("median total", group.median(), link_to(*group.median().result)) +
           total_cell_html("longest total", group.longest(), link_to(*group.longest().result));
    std::string bars;
    int y = 0;
    for (const CaseIncident* one : incidents_to_draw(group)) {
      bars += fmt::format(R"(<a href="{}">{}</a>)", link_to(*one->result), incident_bar_svg(*one, y, axis));
      y += kIncidentBarPitch;
    }
    out += fmt::format(R"(<td class="plot"><svg width="100%" height="{}">{}</svg></td></tr>)"
                       "\n",
                       y, bars);
  }
  return out +
         R"(</tbody></table><p class="soft small">Each row has the phases of its median failover, which add up to the total. The bars are the shortest, the median and the longest failover. A frame shows when the timeouts let a phase end. A death after which no survivor has recovered a volume is only in the section of its case.</p>)"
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
    const FailoverSpans spans(incident);
    out += fmt::format(
        R"(<tr><td><b>node{}, {}</b></td><td class="num"><b>{}</b></td><td>dies at {}</td><td>fault{}: {}</td></tr>)"
        "\n",
        incident.node, escape_html(incident.fault_title()),
        spans.spans().empty() ? "" : total_seconds_text(spans, " s"), time(incident.died_at),
        incident.fault_at ? " at " + time(*incident.fault_at) : " unknown", escape_html(incident.fault));
    for (const FailoverPhase which : kFailoverPhases)
      out += case_phase_row_html(result, incident, spans, which, origin);
  }
  out += "</table>";
  if (result.incidents.size() > kMaxIncidents) out += "<p>timing.json has the further deaths.</p>";
  return out + "</details>\n";
}

}  // namespace o2lab
