// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html_case.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <limits>

#include "base/strings.h"
#include "console/guest_clock.h"
#include "report/case_summary.h"
#include "report/legs.h"
#include "report/svg.h"
#include "report/text.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

constexpr size_t kMaxKernelReportLinesShown = 120;
constexpr size_t kMaxConsoleLinesShown = 40;
constexpr size_t kMaxCaseActionsShown = 14;

std::string interval_error(const Interval& i) {
  if (i.ok) return "";
  if (!i.measured) return "never seen";
  if (i.lower && *i.measured < *i.lower) return "too early";
  return "too late";
}

std::string intervals_html(const std::vector<Interval>& intervals) {
  if (intervals.empty()) return "";
  std::string out =
      R"(<h3>Measured times and their bounds</h3><div class="scroll"><table class="intervals">)"
      R"(<tr><th>Interval</th><th class="num">Measured</th><th>Allowed</th><th></th><th></th></tr>)"
      "\n";
  for (const Interval& i : intervals)
    out += fmt::format(
        R"(<tr><td>{}</td><td class="num" data-title="Measured">{}</td><td data-title="Allowed">{}</td>)"
        R"(<td>{}</td><td class="late">{}</td></tr>)"
        "\n",
        escape_html(i.name), i.measured ? human(*i.measured) : "none", interval_bounds_text(i),
        interval_svg(i), interval_error(i));
  return out + "</table></div>\n";
}

/// Returns a paragraph with the measurement error of each guest's clock.
std::string guest_clock_errors_html(const std::vector<Event>& events) {
  std::string out;
  for (const Event& e : events) {
    if (!e.is(event_type::kGuestClock)) continue;
    const auto clock = e.fields.at("clock").get<GuestClock>();
    int64_t error = 0, samples = 0, round_trip = std::numeric_limits<int64_t>::max();
    for (const ClockStretch& s : clock.stretches()) {
      samples += s.samples;
      round_trip = std::min(round_trip, s.round_trip_ns);
      for (const ClockPoint& p : s.points) error = std::max(error, p.error_ns);
    }
    out += fmt::format("{}node{}{} \u00b1{:.2f} ms ({} pings, best {:.2f} ms{})", out.empty() ? "" : ", ",
                       e.node, e.fields.value("incarnation", 1) > 1 ? " again" : "",
                       static_cast<double>(error) / 1e6, samples, static_cast<double>(round_trip) / 1e6,
                       clock.stretches().size() > 1 ? ", was suspended" : "");
  }
  return out.empty()
             ? ""
             : R"(<p class="soft small">Trace events are shown at the time when they happened in the guest. Uncertainty of these times for each node: )" +
                   out + "</p>\n";
}

std::string timeline_html(const CaseResult& c, const std::vector<Event>& events, TimelineData& view) {
  size_t all = static_cast<size_t>(std::count_if(events.begin(), events.end(), [](const Event& e) {
    return timeline_symbol_of(e) != TimelineSymbol::hidden;
  }));
  if (view.shown_events.empty()) return "";
  std::string out =
      "<h3>Timeline, seconds of lab time from the start of the case</h3><div class=\"zoomed\">" +
      timeline_svg(c, view) + "</div>";
  out += guest_clock_errors_html(events);
  out += fmt::format(
      "<details><summary class=\"soft\">{} {} events as a list</summary><table class=\"events\">\n",
      all > view.shown_events.size() ? fmt::format("The {} most important of", view.shown_events.size())
                                     : "These",
      all);
  for (const Event& e : view.shown_events)
    out += fmt::format("<tr><td>{:+.3f}<td>{}<td>{}\n", to_seconds(e.at - c.started), timeline_lane_of(e),
                       escape_html(label_of(e)));
  return out + "</table></details>\n";
}

/// Returns a link to the console log of a node if the log contains `line`, otherwise an empty string.
/// Browsers cannot jump to a line of a text file, so the link text gives the line number.
std::string console_link(const CaseResult& c, const ReportExtras& extras, int node, const std::string& line) {
  const auto consoles = extras.console_log_paths.find(c.folder());
  if (node == 0 || line.empty() || consoles == extras.console_log_paths.end()) return "";
  const auto console = consoles->second.find(node);
  if (console == consoles->second.end()) return "";
  std::ifstream in(console->second);
  size_t number = 1;
  for (std::string text; std::getline(in, text); ++number)
    if (contains(text, line))
      return fmt::format(" <a href=\"{}\">node{}.console, line {}</a>",
                         percent_encode_path(fmt::format("{}/node{}.console", c.folder(), node)), node,
                         number);
  return "";
}

std::string case_summary_html(const CaseResult& c, const std::vector<Event>& events,
                              const std::optional<CaseSummaryEntry>& problem, const ReportExtras& extras) {
  const auto at = [&](TimePoint t) { return fmt::format("{:+.1f} s", to_seconds(t - c.started)); };
  std::string out = "<dl class=\"story\">";
  if (!c.guards.empty()) out += "<dt>Guards</dt><dd>" + escape_html(c.guards) + "</dd>";
  if (problem)
    out += fmt::format("<dt class=\"late\">First problem</dt><dd><b>{}</b> {}{}</dd>", at(problem->at),
                       escape_html(problem->text),
                       console_link(c, extras, problem->node, problem->console_line));
  const std::vector<CaseSummaryEntry> actions = case_actions(events);
  if (!actions.empty()) {
    out += "<dt>Actions</dt><dd>";
    for (size_t i = 0; i < std::min(actions.size(), kMaxCaseActionsShown); ++i)
      out +=
          fmt::format("<span class=\"at\">{}</span> {}<br>", at(actions[i].at), escape_html(actions[i].text));
    if (actions.size() > kMaxCaseActionsShown)
      out += fmt::format("<span class=\"soft\">and {} more, in the timeline</span>",
                         actions.size() - kMaxCaseActionsShown);
    out += "</dd>";
  }
  if (c.verdict == Verdict::skip) return out + "</dl>\n";
  if (!c.kernels.empty()) {
    out += "<dt>Kernels</dt><dd>" + escape_html(c.flavour);
    for (const auto& [node, kernel] : c.kernels)
      out += fmt::format(", node{}: {}", node, escape_html(kernel));
    out += "</dd>";
  }
  if (c.cluster)
    out += fmt::format("<dt>Cluster</dt><dd>{}, kernel {}</dd>", escape_html(c.cluster->text()),
                       escape_html(c.flavour));
  if (!c.kernel_description.empty())
    out += "<dt>Kernel</dt><dd>" + escape_html(c.kernel_description) + "</dd>";
  if (c.cluster && c.cluster->nodes > 0 && c.cluster->other_stack.empty() && !c.cluster->stack_name.empty())
    out += "<dt>Stack</dt><dd>ocfs2 on " + escape_html(c.cluster->stack_name) + "</dd>";
  if (!c.checkpoint.empty())
    out += fmt::format("<dt>Nodes</dt><dd>from checkpoint <code>{}</code></dd>", escape_html(c.checkpoint));
  if (c.failed()) out += fmt::format("<dt>Seed</dt><dd><code>--seed {}</code></dd>", c.seed);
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
    out += "<div class=\"message\">";
    if (!m.place().empty()) out += "<div class=\"place\"><code>" + escape_html(m.place()) + "</code></div>";
    out += "<pre>" + escape_html(strip_terminal_escapes(m.text)) + "</pre></div>\n";
  }
  for (const Finding& warning : c.warnings)
    out += "<div class=\"message\"><pre>Warning: " + escape_html(strip_terminal_escapes(warning.text)) +
           "</pre></div>\n";
  for (const std::string& reason : c.retry_reasons)
    out += "<p class=\"soft\">An earlier attempt was discarded: " + escape_html(reason) + "</p>\n";
  return out;
}

std::string case_kernel_reports_html(const CaseResult& c, const ReportExtras& extras) {
  if (c.kernel_reports.empty()) return "";
  const CaseKernelReport& first = c.kernel_reports.front();
  std::string out = fmt::format("<h3>First kernel report: node{}, {}, {:+.3f} s{}</h3>", first.node,
                                escape_html(first.kind), to_seconds(first.at - c.started),
                                console_link(c, extras, first.node, first_line(first)));
  const std::string text = strip_terminal_escapes(first.text.empty() ? first.title : first.text);
  const std::string shown = head(text, kMaxKernelReportLinesShown);
  out += "<pre class=\"kernel\">" + escape_html(shown) + "</pre>\n";
  if (shown.size() < text.size())
    out += "<p class=\"soft\">Truncated; the rest is in the node's dmesg.</p>\n";
  if (c.kernel_reports.size() > 1) {
    out += fmt::format("<details><summary class=\"soft\">{} more kernel reports</summary><ul>",
                       c.kernel_reports.size() - 1);
    for (size_t i = 1; i < c.kernel_reports.size(); ++i)
      out +=
          fmt::format("<li>node{}, {:+.3f} s: {}</li>", c.kernel_reports[i].node,
                      to_seconds(c.kernel_reports[i].at - c.started), escape_html(c.kernel_reports[i].title));
    out += "</ul></details>\n";
  }
  return out;
}

std::string console_tail_html(const CaseResult& c) {
  if (!c.failed() || c.console_tail.empty()) return "";
  return R"(<details><summary class="soft">Last console lines</summary><pre class="kernel">)" +
         escape_html(tail(strip_terminal_escapes(c.console_tail), kMaxConsoleLinesShown)) +
         "</pre></details>\n";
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

std::string external_suite_test_html(const CaseResult& c) {
  if (c.verdict != Verdict::fail) return {};
  return fmt::format("<details class=\"case{}\" id=\"{}\"{}><summary>{}<b>{}</b></summary>\n{}</details>\n",
                     c.failed() ? "" : " quiet", escape_html(html_anchor_of(c)), c.failed() ? " open" : "",
                     verdict_badge_html(c), escape_html(display_name(c)), messages_html(c));
}

std::string case_html(const CaseResult& c, const std::vector<Event>& events, const std::vector<Span>& spans,
                      const ReportExtras& extras) {
  TimelineData view;
  view.shown_events = timeline_events(c, events);
  view.state_spans = spans;
  if (const auto beats = extras.heartbeats.find(c.folder()); beats != extras.heartbeats.end())
    view.heartbeats = beats->second;
  const std::optional<CaseSummaryEntry> problem = first_problem(c, events);
  if (problem) view.first_problem_time = problem->at;
  std::string out =
      fmt::format(R"(<details class="case{}" id="{}"{}><summary>{}<b>{}</b>)", c.failed() ? "" : " quiet",
                  escape_html(html_anchor_of(c)), c.failed() || !c.warnings.empty() ? " open" : "",
                  verdict_badge_html(c), escape_html(display_name(c)));
  if (!c.warnings.empty()) out += "<span class=\"tag\">warning</span>";
  if (c.failed() && c.failure != FailureClass::none)
    out += fmt::format("<span class=\"tag\">{}</span>", name_of(c.failure));
  out += fmt::format("<span class=\"soft num\">{}</span></summary>\n",
                     c.verdict == Verdict::skip ? "" : human(c.duration()));
  out += case_summary_html(c, events, problem, extras) + messages_html(c) +
         case_kernel_reports_html(c, extras) + intervals_html(c.intervals) + timeline_html(c, events, view) +
         audits_html(c.audits) + console_tail_html(c) + artefact_links_html(c);
  return out + "</details>\n";
}

}  // namespace o2lab
