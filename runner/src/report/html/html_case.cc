// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/html_case.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/input_limits.h"
#include "base/text/strings.h"
#include "judge/failure/finding_id.h"
#include "judge/failure/headline.h"
#include "report/events/case_log.h"
#include "report/formats/json.h"
#include "report/html/case_bounds.h"
#include "report/html/case_summary.h"
#include "report/html/html_incidents.h"
#include "report/html/html_timeline.h"
#include "report/html/message_chart.h"
#include "report/html/svg.h"
#include "report/text/known_bug_text.h"
#include "report/text/text.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

constexpr size_t kMaxKernelReportLinesShown = 120;
constexpr size_t kMaxCaseActionsShown = 14;
constexpr size_t kMaxMissedBoundsShown = 2;

std::string intervals_html(const std::vector<Interval>& intervals) {
  if (intervals.empty()) return "";
  std::string out =
      R"(<h3>Measured times and their bounds</h3><table class="intervals">)"
      R"(<tr><th>Interval</th><th class="num">Measured</th><th>Allowed</th><th></th><th></th></tr>)"
      "\n";
  for (const Interval& i : intervals)
    out += fmt::format(
        R"(<tr><td>{}</td><td class="num{}" data-title="Measured">{}</td><td data-title="Allowed">{}</td>)"
        R"(<td>{}</td><td class="late">{}</td></tr>)"
        "\n",
        escape_html(i.name), i.ok ? "" : " late", i.measured ? human(*i.measured) : "none",
        interval_bounds_text(i), interval_svg(i), interval_error(i));
  return out + "</table>\n";
}

/// Returns a link to the console log of a node if the log contains `line`, otherwise an empty string.
/// Browsers cannot jump to a line of a text file, so the link text gives the line number.
std::string console_link(const CaseResult& c, const ReportExtras& extras, int node,
                         const std::string& line) try {
  const auto consoles = extras.console_log_paths.find(c.folder());
  if (node == 0 || line.empty() || consoles == extras.console_log_paths.end()) return "";
  const auto console = consoles->second.find(node);
  if (console == consoles->second.end()) return "";
  std::ifstream in(console->second);
  size_t number = 1;
  for (std::string text; read_stored_line(in, console->second, text); ++number)
    if (contains(text, line))
      return fmt::format(" <a href=\"{}\">node{}.console, line {}</a>",
                         percent_encode_path(fmt::format("{}/node{}.console", c.folder(), node)), node,
                         number);
  return "";
} catch (const Error&) {
  return "";  // a console with an endless line must not cost the whole report
}

/// Returns what a reader needs first: the verdict, the first problem and the missed bounds.
std::string failure_html(const CaseResult& c, const std::vector<Event>& events, const TimeOrigin& origin,
                         const ReportExtras& extras) {
  const std::optional<CaseSummaryEntry> problem = first_problem(c, events);
  if (!problem) return "";
  std::string out = "<dl class=\"story\">";
  if (!c.messages.empty()) {
    Finding first = c.messages.front();
    first.text = text_without_step_suffix(first);
    if (const std::string verdict = to_truncated_line(headline_of(c, first), kMaxHeadlineBytes);
        !contains(problem->text, verdict))
      out += "<dt>Verdict</dt><dd>" + escape_html(strip_terminal_escapes(verdict)) + "</dd>";
  }
  out +=
      fmt::format("<dt class=\"late\">First problem</dt><dd><b>{}</b> {}{}</dd>", origin.text(problem->at),
                  escape_html(problem->text), console_link(c, extras, problem->node, problem->console_line));
  const std::vector<MissedBound> bounds = missed_bounds(c, events);
  for (size_t i = 0; i < std::min(bounds.size(), kMaxMissedBoundsShown); ++i)
    out += fmt::format(
        R"(<dt class="late">Missed bound</dt><dd><span class="late">{}</span><div class="soft small">{}</div></dd>)",
        escape_html(bounds[i].text), escape_html(bounds[i].basis));
  return out + "</dl>\n";
}

std::string case_summary_html(const CaseResult& c, const std::vector<Event>& events,
                              const TimeOrigin& origin) {
  std::string out = "<dl class=\"story\">";
  if (!c.guards.empty()) out += "<dt>Guards</dt><dd>" + escape_html(c.guards) + "</dd>";
  const std::vector<CaseSummaryEntry> actions = case_actions(events);
  if (!actions.empty()) {
    out += "<dt>Actions</dt><dd>";
    for (size_t i = 0; i < std::min(actions.size(), kMaxCaseActionsShown); ++i)
      out += fmt::format("<span class=\"at\">{}</span> {}<br>", origin.text(actions[i].at),
                         escape_html(actions[i].text));
    if (actions.size() > kMaxCaseActionsShown)
      out += fmt::format("<span class=\"soft\">and {} more, in the log</span>",
                         actions.size() - kMaxCaseActionsShown);
    out += "</dd>";
  }
  if (c.verdict == Verdict::skip) return out + "</dl>\n";
  if (!c.kernels.empty()) {
    out += "<dt>Kernels</dt><dd>" + escape_html(kernel_name_for_users(c.flavour));
    for (const auto& [node, kernel] : c.kernels)
      out += fmt::format(", node{}: {}", node, escape_html(kernel_name_for_users(kernel)));
    out += "</dd>";
  }
  if (c.cluster)
    out += fmt::format("<dt>Cluster</dt><dd>{}, kernel {}</dd>", escape_html(c.cluster->text()),
                       escape_html(kernel_name_for_users(c.flavour)));
  if (!c.kernel_description.empty())
    out += "<dt>Kernel</dt><dd>" + escape_html(c.kernel_description) + "</dd>";
  if (c.cluster && c.cluster->nodes > 0 && c.cluster->other_stack.empty() && !c.cluster->stack_name.empty())
    out += "<dt>Stack</dt><dd>ocfs2 on " + escape_html(c.cluster->stack_name) + "</dd>";
  if (!c.checkpoint.empty())
    out += fmt::format("<dt>Nodes</dt><dd>from checkpoint <code>{}</code></dd>", escape_html(c.checkpoint));
  if (c.dir == kInteractiveLabDirName) return out + "</dl>\n";
  if (c.failed()) out += fmt::format("<dt>Seed</dt><dd><code>--seed {}</code></dd>", c.seed);
  if (const std::string options = c.accel_and_clock.command_suffix(); c.failed() && !options.empty())
    out += "<dt>Ran with</dt><dd><code>" + escape_html(options.substr(1)) + "</code></dd>";
  out += "<dt>Expected</dt><dd>";
  for (const std::string& text : case_expectations(c, events)) out += escape_html(text) + "<br>";
  return out + "</dd></dl>\n";
}

std::string audits_html(const std::vector<AuditResult>& audits) {
  if (audits.empty()) return "";
  std::string out = "<h3>Audits</h3><table class=\"audits\">";
  for (const AuditResult& a : audits) {
    std::string text = a.looked_at;
    for (const std::string& one : a.findings) text += (text.empty() ? "" : "; ") + one;
    const bool plain = a.outcome == AuditResult::Outcome::fail || a.outcome == AuditResult::Outcome::skip;
    out += fmt::format(
        "<tr><td><span class=\"badge {}\">{}</span></td><td>{}</td><td class=\"soft\">{}</td></tr>\n",
        plain ? name_of(a.outcome) : "pass", name_of(a.outcome), escape_html(a.name),
        escape_html(to_truncated_line(text, 600)));
  }
  return out + "</table>\n";
}

std::string messages_html(const CaseResult& c) {
  std::string out;
  for (const Finding& m : c.messages) {
    if (m.text.empty() || repeats_earlier_finding(c, m)) continue;
    out += "<div class=\"message\">";
    if (!m.place().empty()) out += "<div class=\"place\"><code>" + escape_html(m.place()) + "</code></div>";
    if (c.failed() && m.failure != FailureClass::none)
      out += fmt::format("<span class=\"tag\">{}</span>", c.label(m));
    out += "<pre>" + escape_html(strip_terminal_escapes(m.text)) + "</pre></div>\n";
  }
  for (const Finding& warning : c.warnings)
    out += "<div class=\"message\"><pre>Warning: " + escape_html(strip_terminal_escapes(warning.text)) +
           "</pre></div>\n";
  for (const std::string& line : known_bug_lines(c))
    out += "<p class=\"soft\">" + escape_html(line) + "</p>\n";
  for (const std::string& reason : c.retry_reasons)
    out += "<p class=\"soft\">An earlier attempt was discarded: " + escape_html(reason) + "</p>\n";
  return out;
}

std::string case_kernel_reports_html(const CaseResult& c, const TimeOrigin& origin,
                                     const ReportExtras& extras) {
  if (c.kernel_reports.empty()) return "";
  const CaseKernelReport* failing = failing_report_of(c);
  const CaseKernelReport& first = failing != nullptr ? *failing : c.kernel_reports.front();
  std::string out =
      fmt::format("<h3>{}: node{}, {}, {}{}</h3>",
                  failing != nullptr ? "The kernel report that failed the case" : "First kernel report",
                  first.node, escape_html(first.kind), origin.text(first.at, 3),
                  console_link(c, extras, first.node, first_line(first)));
  const std::string text = strip_terminal_escapes(first.text.empty() ? first.title : first.text);
  const std::string shown = head(text, kMaxKernelReportLinesShown);
  out += "<pre>" + escape_html(shown) + "</pre>\n";
  if (shown.size() < text.size())
    out += "<p class=\"soft\">Truncated; the rest is in the node's dmesg.</p>\n";
  if (c.kernel_reports.size() > 1) {
    out += fmt::format("<details><summary class=\"soft\">{} more kernel reports</summary><ul>",
                       c.kernel_reports.size() - 1);
    for (const CaseKernelReport& other : c.kernel_reports)
      if (&other != &first)
        out += fmt::format("<li>node{}, {}: {}</li>", other.node, origin.text(other.at, 3),
                           escape_html(other.title));
    out += "</ul></details>\n";
  }
  return out;
}

std::string case_message_chart_html(const CaseResult& c, const TimeOrigin& origin,
                                    const ReportExtras& extras) {
  const auto consoles = extras.console_log_paths.find(c.folder());
  if (consoles == extras.console_log_paths.end() || consoles->second.empty()) return "";
  return message_chart_html(consoles->second.begin()->second.parent_path(), c, origin);
}

std::string artefact_links_html(const CaseResult& c) {
  if (c.artefacts.empty()) return "";
  std::string out = "<h3>Files</h3><ul class=\"files\">";
  for (const Artefact& a : c.artefacts)
    out += fmt::format("<li><a href=\"{}\">{}</a></li>", percent_encode_path(a.path), escape_html(a.label));
  out += "</ul>\n";
  if (std::any_of(c.artefacts.begin(), c.artefacts.end(),
                  [](const Artefact& a) { return a.label == "bundle"; }))
    out +=
        R"(<p class="soft">The bundle holds the memory of the nodes, so only its owner can read it. <code>o2lab repro</code> runs the program in the bundle with your privileges.</p>)"
        "\n";
  return out;
}

std::string section_begin_html(const CaseResult& c, const CaseHeading& heading) {
  return fmt::format(R"(<details class="case" id="{}"{}><summary>{}<b>{}</b>)",
                     escape_html(html_anchor_of(c)), heading.is_open ? " open" : "", verdict_badge_html(c),
                     escape_html(heading.name));
}

}  // namespace

std::string verdict_badge_html(const CaseResult& c) {
  if (c.failed_as_expected()) return "<span class=\"badge skip\">expected</span>";
  return fmt::format("<span class=\"badge {0}\">{0}</span>", name_of(c.verdict));
}

std::string html_anchor_of(const CaseResult& c) {
  const std::string folder = c.folder().substr(c.folder().rfind('/') + 1);
  return is_external_suite_test(c) && c.verdict == Verdict::fail ? folder + c.name.substr(c.name.find('/'))
                                                                 : folder;
}

std::string external_suite_test_html(const CaseResult& c, const CaseHeading& heading) {
  if (c.verdict != Verdict::fail) return {};
  return section_begin_html(c, heading) + "</summary>\n" + messages_html(c) + "</details>\n";
}

std::string case_html(const CaseResult& c, const CaseHeading& heading, const std::vector<Event>& events,
                      const ReportExtras& extras) {
  const TimeOrigin origin = time_origin(c, events);
  std::string out = section_begin_html(c, heading);
  if (!c.warnings.empty()) out += "<span class=\"tag\">warning</span>";
  if (c.failed() && c.failure != FailureClass::none)
    out += fmt::format("<span class=\"tag\">{}</span>", c.label());
  out += fmt::format("<span class=\"soft num\">{}</span></summary>\n",
                     c.verdict == Verdict::skip ? "" : human(c.duration()));
  const std::string timeline = timeline_html(c, events, origin, extras) + case_log_html(c, events);
  const std::string summary = case_summary_html(c, events, origin) + messages_html(c);
  out += c.failed() || c.dir == kInteractiveLabDirName
             ? failure_html(c, events, origin, extras) + timeline + summary
             : summary + timeline;
  out += case_incidents_html(c, origin);
  out += case_message_chart_html(c, origin, extras);
  out += case_kernel_reports_html(c, origin, extras) + intervals_html(c.intervals) + audits_html(c.audits) +
         artefact_links_html(c);
  return out + "</details>\n";
}

}  // namespace o2lab
