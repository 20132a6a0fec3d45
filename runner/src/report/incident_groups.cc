// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/incident_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "base/count_text.h"
#include "base/installed.h"
#include "stats/phase_comparison.h"

namespace o2lab {

std::vector<double> IncidentGroup::seconds_of(FailoverPhase phase) const {
  std::vector<double> out;
  for (const CaseIncident& member : members)
    if (const std::optional<Duration> took = member.incident->phase(phase).duration())
      out.push_back(to_seconds(*took));
  return out;
}

std::vector<IncidentGroup> group_incidents(const RunResult& run) {
  std::map<std::pair<std::string, std::string>, std::vector<CaseIncident>> members;
  std::map<std::string, int> replays;
  for (const CaseResult& result : run.cases)
    for (const Incident& incident : result.incidents) {
      if (result.nodes == 1 || std::ranges::none_of(incident.phases, [](const IncidentPhase& one) {
            return one.duration().has_value();
          }))
        continue;
      std::string setup = result.cluster ? result.cluster->setup() : run.topology;
      // On this stack, either the case or `o2member watch` decides that a node is dead.
      if (result.cluster && result.cluster->stack_name == "o2cb-user" && !incident.fenced_itself &&
          incident.phase(FailoverPhase::fence).begin)
        setup += ", fenced by a peer";
      if (!result.flavour.empty() && result.flavour != run.kernel.flavour)
        setup += ", kernel " + kernel_name_for_users(result.flavour);
      if (incident.phase(FailoverPhase::journal_replay).end) ++replays[setup];
      members[{setup, incident.cause_title()}].push_back({&result, &incident});
    }
  std::vector<IncidentGroup> out;
  for (auto& [key, incidents] : members) out.push_back({key.first, key.second, std::move(incidents)});
  std::ranges::stable_sort(out, {}, [&](const IncidentGroup& group) {
    return std::tuple(-replays[group.setup], group.setup, -std::ssize(group.members));
  });
  return out;
}

std::vector<std::string> incident_summary_lines(const RunResult& run) {
  constexpr size_t kMaxLines = 9;
  const std::vector<IncidentGroup> groups = group_incidents(run);
  if (groups.empty()) return {};
  const auto row = [](const std::string& label, const auto& text_of) {
    std::string line = fmt::format("{:<22}", label);
    for (const FailoverPhase phase : kFailoverPhases)
      line += fmt::format("{:>{}}", text_of(phase), title_of(phase).size() + 2);
    return line;
  };
  std::vector<std::string> out{row("median seconds", [](FailoverPhase phase) { return title_of(phase); })};
  size_t omitted = 0;
  for (size_t i = 0; i < groups.size(); ++i) {
    const IncidentGroup& group = groups[i];
    const bool is_new_setup = i == 0 || group.setup != groups[i - 1].setup;
    if (omitted > 0 || (is_new_setup && out.size() + 2 > kMaxLines)) {
      omitted += group.members.size();
      continue;
    }
    if (is_new_setup) out.push_back(group.setup);
    out.push_back(row(fmt::format("{:>4} {}", group.members.size(), group.cause), [&](FailoverPhase phase) {
      const std::vector<double> seconds = group.seconds_of(phase);
      return seconds.empty() ? "-" : fmt::format("{:.2f}", typical_seconds(seconds));
    }));
  }
  if (omitted > 0)
    out.push_back(fmt::format("The HTML report also has {} in other set-ups.",
                              format_count_with_noun(omitted, "death")));
  return out;
}

}  // namespace o2lab
