// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/events/case_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <span>

#include "base/text/count_text.h"
#include "judge/events/node_commands.h"
#include "judge/events/node_lines.h"
#include "judge/failure/headline.h"
#include "report/events/event_display.h"
#include "report/html/case_bounds.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

struct CaseLogEntry {
  enum class Kind { logged, action, failure };
  NodeLine line;
  Kind kind = Kind::logged;
};

/// Only the commands of a script are steps, so only their output has a context in the log.
void add_script_output_to_log(std::vector<CaseLogEntry>& log, const std::vector<Event>& events) {
  const auto first_step = std::ranges::find_if(
      events, [](const Event& one) { return one.is(event_type::kCaseStep) && one.fields.contains("line"); });
  const auto audits = std::find_if(first_step, events.end(),
                                   [](const Event& one) { return one.is(event_type::kAuditsStarted); });
  std::set<std::string> last_output;
  if (first_step != events.end())
    for (const LoggedCommand& command : commands_started_between(
             events, first_step->at, audits == events.end() ? TimePoint::max() : audits->at)) {
      last_output = {command.output.begin(), command.output.end()};
      for (const int node : command.nodes)
        for (const std::string& line : command.output) log.push_back({{command.ended, node, "output", line}});
    }
  for (const Event& event : events)
    if (event.is(event_type::kFailedCommandOutput))
      for (const std::string& line : event.fields.value("lines", std::vector<std::string>()))
        if (!last_output.contains(line)) log.push_back({{event.at, 0, "output", line}});
}

void add_lab_event_to_log(std::vector<CaseLogEntry>& log, const Event& event) {
  // The log has the lines of the nodes, the fault, the death and the finding that these events
  // repeat.
  if (event.source == event_source::kConsole || event.source == event_source::kTrace ||
      event.is(event_type::kLinkPolicy) || event.is(event_type::kDomainIoError) ||
      event.is(event_type::kDomainSuspended) || event.is(event_type::kPowerOff) ||
      event.is(event_type::kAudit))
    return;
  const TimelineSymbol symbol = timeline_symbol_of(event);
  if (symbol == TimelineSymbol::hidden) return;
  const bool is_step = event.is(event_type::kCaseStep);
  const char* source = is_step ? "step" : symbol == TimelineSymbol::fault ? "fault" : "lab";
  log.push_back({{event.at, event.node, source, is_step ? event.fields.value("text", "") : label_of(event)},
                 CaseLogEntry::Kind::action});
}

std::vector<CaseLogEntry> case_log_entries(const CaseResult& result, const std::vector<Event>& events) {
  std::vector<CaseLogEntry> log;
  for (const Event& event : events) add_lab_event_to_log(log, event);
  add_script_output_to_log(log, events);
  const std::vector<Finding> findings = findings_with_dated_deaths(result, events);
  for (size_t i = 0; i < findings.size(); ++i) {
    const Finding& finding = findings[i];
    // The findings start with those of the result, in the same order.
    const Finding& stored = i < result.messages.size() ? result.messages[i] : finding;
    if (finding.kind != FindingKind::note && !repeats_earlier_finding(result, stored))
      log.push_back({{finding.at.value_or(result.ended), finding.nodes.size() == 1 ? finding.nodes[0] : 0,
                      "FAILED", headline_of(result, stored)},
                     CaseLogEntry::Kind::failure});
  }
  for (NodeLine& line : node_lines(events)) log.push_back({std::move(line)});
  std::ranges::stable_sort(log, {}, [](const CaseLogEntry& entry) { return entry.line.at; });
  return log;
}

std::string format_case_log_line(const NodeLine& line, const TimeOrigin& origin) {
  return fmt::format("{:>11} {:<6} {}\n", origin.text(line.at, 3),
                     line.node > 0 ? fmt::format("node{}", line.node) : "case",
                     to_truncated_line(strip_terminal_escapes(line.program + ": " + line.text), 2000));
}

std::string case_log_lines_html(std::span<const CaseLogEntry> entries, const TimeOrigin& origin) {
  std::string out = "<pre class=\"log\">";
  for (const auto& [line, kind] : entries)
    out += fmt::format("<{0}>{1}</{0}>",
                       kind == CaseLogEntry::Kind::failure  ? "mark"
                       : kind == CaseLogEntry::Kind::action ? "b"
                                                            : "span",
                       escape_html(format_case_log_line(line, origin)));
  return out + "</pre>";
}

/// Leaves out the middle of more than `max_lines` lines, which keeps the page of a long run small.
std::string folded_case_log_html(std::span<const CaseLogEntry> entries, const TimeOrigin& origin,
                                 const char* noun, size_t max_lines) {
  if (entries.empty()) return "";
  const std::string lines = entries.size() <= max_lines
                                ? case_log_lines_html(entries, origin)
                                : fmt::format("{}<p class=\"soft\">{} omitted here</p>{}",
                                              case_log_lines_html(entries.first(max_lines / 2), origin),
                                              format_count_with_noun(entries.size() - max_lines, "line"),
                                              case_log_lines_html(entries.last(max_lines / 2), origin));
  return fmt::format("<details><summary class=\"soft\">{}</summary>{}</details>\n",
                     format_count_with_noun(entries.size(), noun), lines);
}

}  // namespace

std::string case_log_text(const CaseResult& result, const std::vector<Event>& events) {
  const TimeOrigin origin = time_origin(result, events);
  std::string out = fmt::format("# {}, in lab time; 0 s is {}\n", result.full_name(), origin.description);
  for (const CaseLogEntry& entry : case_log_entries(result, events))
    out += format_case_log_line(entry.line, origin);
  return out;
}

std::string case_log_html(const CaseResult& result, const std::vector<Event>& events) {
  constexpr size_t kOpenBefore = 14, kOpenAfter = 10, kMaxFoldedIfFailed = 600, kMaxFoldedIfPassed = 120;
  if (events.empty()) return "";
  const std::vector<CaseLogEntry> entries = case_log_entries(result, events);
  if (entries.empty()) return "";
  const TimeOrigin origin = time_origin(result, events);
  std::string out = "<h3>Log of all nodes";
  for (const Artefact& file : result.artefacts)
    if (fs::path(file.path).filename() == kCaseLogFileName)
      out += fmt::format(": <a href=\"{}\">{}</a>", percent_encode_path(file.path), kCaseLogFileName);
  out += "</h3>";
  const auto failure = std::ranges::find(entries, CaseLogEntry::Kind::failure, &CaseLogEntry::kind);
  if (failure == entries.end())
    return out + folded_case_log_html(entries, origin, "line", kMaxFoldedIfPassed);
  const std::span<const CaseLogEntry> all(entries);
  const auto index = static_cast<size_t>(failure - entries.begin());
  const size_t from = index - std::min(index, kOpenBefore), to = std::min(index + 1 + kOpenAfter, all.size());
  return out + folded_case_log_html(all.first(from), origin, "earlier line", kMaxFoldedIfFailed) +
         case_log_lines_html(all.subspan(from, to - from), origin) +
         folded_case_log_html(all.subspan(to), origin, "later line", kMaxFoldedIfFailed);
}

}  // namespace o2lab
