// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/incident_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "base/files/installed.h"
#include "base/text/count_text.h"
#include "incident/recovery_message.h"

namespace o2lab {
namespace {

/// With this width, the table fits into 80 columns behind the labels of the terminal's summary.
constexpr size_t kFaultColumnWidth = 11;

bool belongs_in_failover_table(const CaseResult& result, const Incident& incident,
                               const FailoverSpans& spans) {
  const bool had_only_dlmfs = !incident.phase(FailoverPhase::journal_replay).begin &&
                              is_about_dlmfs_domain(incident.phase(FailoverPhase::lock_recovery).evidence);
  return spans.is_takeover() && !had_only_dlmfs && (!incident.was_cut_short || result.failed());
}

std::string setup_of_incident(const RunResult& run, const CaseResult& result, const Incident& incident) {
  std::string setup = result.cluster ? result.cluster->setup() : run.topology;
  // On this stack, either the case or `o2member watch` decides that a node is dead.
  if (result.cluster && result.cluster->stack_name == "o2cb-user" && !incident.fenced_itself &&
      incident.phase(FailoverPhase::fence).begin)
    setup += ", fenced by a peer";
  if (!result.flavour.empty() && result.flavour != run.kernel.flavour)
    setup += ", kernel " + kernel_name_for_users(result.flavour);
  return setup;
}

/// `cells` has an entry for each phase, the total and the longest total.
std::string failover_table_line(const std::string& label, const std::vector<std::string>& cells) {
  std::string line = fmt::format("{:<{}}", label, kFaultColumnWidth);
  for (size_t i = 0; i < cells.size(); ++i) {
    const std::string title = i < kFailoverPhases.size() ? title_of(kFailoverPhases.at(i)) : "";
    const size_t space = title.find(' ');
    const size_t longest_word =
        space == std::string::npos ? title.size() : std::max(space, title.size() - space - 1);
    line += fmt::format(" {:>{}}", cells[i], std::max<size_t>(longest_word, i + 1 == cells.size() ? 7 : 6));
  }
  return line.erase(line.find_last_not_of(' ') + 1);
}

std::vector<std::string> failover_table_heading() {
  std::vector<std::string> upper, lower;
  for (const FailoverPhase phase : kFailoverPhases) {
    const std::string title = title_of(phase);
    const size_t space = title.find(' ');
    upper.push_back(space == std::string::npos ? "" : title.substr(0, space));
    lower.push_back(title.substr(space + 1));
  }
  upper.insert(upper.end(), {"median", "longest"});
  lower.insert(lower.end(), {"total", "total"});
  return {failover_table_line("seconds", upper), failover_table_line("by fault", lower)};
}

void add_failover_table_row(std::vector<std::string>& out, const IncidentGroup& group) {
  std::vector<std::string> cells;
  cells.reserve(kFailoverPhases.size() + 2);
  for (const FailoverPhase phase : kFailoverPhases)
    cells.push_back(phase_seconds_text(group.median().spans, phase));
  cells.insert(cells.end(),
               {total_seconds_text(group.median().spans), total_seconds_text(group.longest().spans)});
  const std::string label = fmt::format("{:>2} {}", group.members.size(), group.fault);
  std::string line = failover_table_line("", cells);
  if (label.size() < line.find_first_not_of(' '))
    line.replace(0, label.size(), label);
  else
    out.push_back(label);
  out.push_back(line);
}

}  // namespace

std::vector<IncidentGroup> group_incidents(const RunResult& run) {
  std::map<std::pair<std::string, std::string>, std::vector<CaseIncident>> members;
  std::map<std::string, int> failovers_by_setup;
  for (const CaseResult& result : run.cases)
    for (const Incident& incident : result.incidents) {
      FailoverSpans spans(incident);
      if (!belongs_in_failover_table(result, incident, spans)) continue;
      const std::string setup = setup_of_incident(run, result, incident);
      ++failovers_by_setup[setup];
      members[{setup, incident.fault_title()}].push_back({&result, &incident, std::move(spans)});
    }
  std::vector<IncidentGroup> out;
  for (auto& [key, incidents] : members) {
    std::ranges::stable_sort(
        incidents, {}, [](const CaseIncident& one) { return one.spans.total().value_or(Duration::max()); });
    out.push_back({key.first, key.second, std::move(incidents)});
  }
  std::ranges::stable_sort(out, {}, [&](const IncidentGroup& group) {
    return std::tuple(-failovers_by_setup[group.setup], group.setup, -std::ssize(group.members));
  });
  return out;
}

std::string phase_seconds_text(const FailoverSpans& spans, FailoverPhase phase, const char* unit) {
  const FailoverSpan* span = spans.find(phase);
  if (span == nullptr) return "-";
  return span->end ? fmt::format("{:.2f}{}", spans.rounded_seconds(*span), unit) : kPhaseWithoutEnd;
}

std::string total_seconds_text(const FailoverSpans& spans, const char* unit) {
  return spans.total() ? fmt::format("{:.2f}{}", spans.rounded_total_seconds(), unit) : kPhaseWithoutEnd;
}

std::vector<std::string> incident_summary_lines(const RunResult& run) {
  constexpr size_t kMaxLines = 12;
  const std::vector<IncidentGroup> groups = group_incidents(run);
  if (groups.empty()) return {};
  std::vector<std::string> out = failover_table_heading();
  size_t omitted = 0, omitted_without_end = 0;
  for (size_t i = 0; i < groups.size(); ++i) {
    const IncidentGroup& group = groups[i];
    const bool is_new_setup = i == 0 || group.setup != groups[i - 1].setup;
    if (omitted > 0 || (is_new_setup && out.size() + 2 > kMaxLines)) {
      omitted += group.members.size();
      omitted_without_end +=
          std::ranges::count_if(group.members, [](const CaseIncident& one) { return !one.spans.total(); });
      continue;
    }
    if (is_new_setup) out.push_back(group.setup);
    add_failover_table_row(out, group);
  }
  if (omitted > 0)
    out.push_back(
        fmt::format("The HTML report has {} in other set-ups{}.", format_count_with_noun(omitted, "failover"),
                    omitted_without_end == 0 ? "" : fmt::format(", {} with no end", omitted_without_end)));
  return out;
}

}  // namespace o2lab
