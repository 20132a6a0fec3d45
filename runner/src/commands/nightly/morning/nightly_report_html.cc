// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning/nightly_report_html.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "base/files/installed.h"
#include "base/text/count_text.h"
#include "commands/nightly/morning/nightly_report_text.h"
#include "report/html/html_style.h"
#include "report/text/text.h"

namespace o2lab {

namespace {

/// The CSS rules that only the nightly report needs.
constexpr const char* kNightlyReportCss = R"css(
.earlier i { width: 7px; height: 14px; } .earlier i.tonight { outline: 1.5px solid var(--text); outline-offset: 1px; }
table.morning td { vertical-align: top; } table.morning td, table.morning th { white-space: nowrap; }
table.morning td:nth-child(2) { min-width: 20em; white-space: normal; overflow-wrap: anywhere; }
table.morning .why { font-size: 13px; color: var(--soft); } table.morning pre { margin: 4px 0 0; }
.count { font-weight: 400; color: var(--soft); }
)css";

std::string format_date_and_time(const std::string& started) {
  return started.size() < 16 ? started : started.substr(0, 10) + " " + started.substr(11, 5);
}

std::string section_heading_html(const char* title, size_t n, const char* note) {
  return fmt::format("<h2>{} <span class=\"count\">{}</span></h2>\n<p class=\"soft\">{}</p>\n", title, n,
                     note);
}

/// Draws one mark per run, oldest first. The red part of a mark is the fraction of trials that failed.
std::string run_history_marks_html(const std::vector<RunFailureRate>& runs) {
  std::string out = "<span class=\"earlier\">";
  for (const RunFailureRate& run : runs) {
    const double failed = 100 * run.rate.fraction();
    out += fmt::format(
        R"x(<i class="{}" title="{}" style="background:linear-gradient(0deg,var(--bad) {:.0f}%,var(--good) {:.0f}%)"></i>)x",
        run.is_in_latest_nightly ? "tonight" : "",
        escape_html(fmt::format("{}: {} of {} failed", run.run_id, run.rate.failed, run.rate.ran)), failed,
        failed);
  }
  return out + "</span>";
}

std::string anchor_of_case_dir(const std::string& folder) {
  return folder.substr(folder.rfind('/') + 1);
}

std::string file_links_html(const RunFileLinks& links, const std::string& run, const std::string& folder) {
  return links.link(run, "index.html", "report", anchor_of_case_dir(folder)) + "<br>" +
         links.link(run, folder, "files");
}

/// Returns a link to the reproducer bundle (bundle.tar.zst) of the case's last failure that has one, or an
/// empty string. Only the first few failures of a run get a bundle.
std::string reproducer_bundle_link_html(const RunFileLinks& links, const NightlyCase& c) {
  for (auto at = c.failed_run_ids_and_dirs.rbegin(); at != c.failed_run_ids_and_dirs.rend(); ++at)
    if (const std::string bundle = at->second + "/bundle.tar.zst"; links.exists(at->first, bundle))
      return "<br>" + links.link(at->first, bundle, "bundle");
  return "";
}

std::string run_time_and_link_html(const RunFileLinks& links, const std::string& run,
                                   const std::string& started) {
  return escape_html(format_date_and_time(started)) + "<br>" + links.link(run, "index.html", run);
}

/// Draws all measurements of a duration as an SVG dot plot with one column per run, oldest first. The y axis
/// starts at 0 s. The runs after the change are highlighted, and two lines show the medians before and after
/// the change.
std::string duration_chart_svg(const DurationChange& change) {
  constexpr double chart_width = 220;
  constexpr double chart_height = 56;
  constexpr double margin = 5;
  double max_seconds = 1e-6;
  for (const auto* side : {&change.seconds_before, &change.seconds_after})
    for (const double seconds : *side) max_seconds = std::max(max_seconds, seconds);
  const double step =
      (chart_width - 2 * margin) / static_cast<double>(std::max<size_t>(change.runs.size(), 1));
  const auto x = [&](size_t run) { return margin + step * static_cast<double>(run); };
  const auto y = [&](double seconds) {
    return chart_height - margin - (chart_height - 2 * margin) * seconds / max_seconds;
  };
  std::string out = fmt::format(
      R"(<svg viewBox="0 0 {0} {1}" width="{0}" height="{1}" role="img" aria-label="{2}">)"
      R"(<rect class="rail" x="0" y="{3:.1f}" width="{0}" height="1"/>)",
      chart_width, chart_height, escape_html(fmt::format("{} from run to run", change.interval_name)), y(0));
  const char* now = change.shift.median > 0 ? "bad" : "good";
  for (size_t i = 0; i < change.runs.size(); ++i)
    for (size_t n = 0; n < change.runs[i].seconds.size(); ++n) {
      // Draw measurements of one run side by side, so that equal values stay visible.
      const double at =
          x(i) + step * (static_cast<double>(n) + 0.5) / static_cast<double>(change.runs[i].seconds.size());
      out += fmt::format(
          R"(<circle class="{}" cx="{:.1f}" cy="{:.1f}" r="2.5"><title>{}: {:.2f} s</title></circle>)",
          i < change.first_changed_run_index ? "past" : now, at, y(change.runs[i].seconds[n]),
          escape_html(change.runs[i].id), change.runs[i].seconds[n]);
    }
  const auto line = [&](double from, double to, double seconds) {
    out += fmt::format(R"(<line class="bound" x1="{:.1f}" x2="{:.1f}" y1="{:.1f}" y2="{:.1f}"/>)", from, to,
                       y(seconds), y(seconds));
  };
  line(x(0), x(change.first_changed_run_index), median(change.seconds_before));
  line(x(change.first_changed_run_index), x(change.runs.size()), median(change.seconds_after));
  return out + "</svg>";
}

constexpr const char* kTableBegin = "<div class=\"scroll\"><table class=\"morning\">\n";
constexpr const char* kTableEnd = "</table></div>\n";

std::string cases_html(const std::vector<const NightlyCase*>& nightly_cases, const RunFileLinks& links,
                       const char* title, const char* note) {
  if (nightly_cases.empty()) return "";
  std::string out = section_heading_html(title, nightly_cases.size(), note) + kTableBegin +
                    "<tr><th>Runs</th><th>Case</th><th>Since</th><th>Details</th></tr>\n";
  for (const NightlyCase* c : nightly_cases) {
    out += fmt::format("<tr><td>{}</td><td><b>{}</b>", run_history_marks_html(c->run_failure_rates),
                       escape_html(label_of(c->key)));
    if (!c->explanation.empty()) out += "<div class=\"why\">" + escape_html(c->explanation) + "</div>";
    if (c->linked_result.failed())
      out += "<pre>" + escape_html(to_truncated_line(c->linked_result.reason, 400)) + "</pre>";
    if (!c->linked_result.expected_failure_reason.empty())
      out +=
          "<div class=\"why\">Expected: " + escape_html(c->linked_result.expected_failure_reason) + "</div>";
    out += fmt::format(
        "</td><td data-title=\"Since\">{}</td><td>{}</td></tr>\n",
        c->status_change_run_index
            ? run_time_and_link_html(links, c->run_failure_rates[*c->status_change_run_index].run_id,
                                     c->run_failure_rates[*c->status_change_run_index].started)
            : "",
        file_links_html(links, c->linked_result.run_id, c->linked_result.case_dir) +
            reproducer_bundle_link_html(links, *c));
  }
  return out + kTableEnd;
}

std::string duration_changes_html(const std::vector<DurationChange>& changes, const RunFileLinks& links,
                                  const DurationChanges& durations, const char* title) {
  if (changes.empty()) return "";
  const std::string note = fmt::format(
      "{} durations were compared. Brackets show the confidence interval of the change. Each interval has a level of {:.4g} %, so that all together have {:.0f} %. Changes of less than 10 % are not listed.",
      durations.compared, 100 * durations.confidence_level_per_interval, 100 * kNightlyConfidence);
  std::string out =
      section_heading_html(title, changes.size(), note.c_str()) + kTableBegin +
      R"(<tr><th>From run to run</th><th>Time</th><th class="num">Before</th><th class="num">Now</th>)"
      "<th>Shift</th><th>Since</th><th>Details</th></tr>\n";
  for (const DurationChange& t : changes)
    out += fmt::format(
        "<tr><td>{}</td><td><b>{}</b><br>{}{}</td>"
        R"(<td class="num" data-title="Before">{:.2f} s<br><span class="soft">{}</span></td>)"
        R"(<td class="num" data-title="Now">{:.2f} s<br><span class="soft">{}</span></td>)"
        R"(<td data-title="Shift">{:+.2f} s<br><span class="soft">[{:.2f} to {:.2f}]</span></td>)"
        R"(<td data-title="Since">{}</td><td>{}</td></tr>)"
        "\n",
        duration_chart_svg(t), escape_html(label_of(t.key)), escape_html(t.interval_name),
        t.is_new ? "" : "<div class=\"why\">reported before</div>", median(t.seconds_before),
        t.seconds_before.size(), median(t.seconds_after), t.seconds_after.size(), t.shift.median,
        t.shift.confidence_interval.low, t.shift.confidence_interval.high,
        run_time_and_link_html(links, t.runs[t.first_changed_run_index].id,
                               t.runs[t.first_changed_run_index].started),
        file_links_html(links, t.linked_run_id, t.linked_case_dir));
  return out + kTableEnd;
}

std::string grown_costs_html(const std::vector<GrownCost>& costs, const RunFileLinks& links) {
  if (costs.empty()) return "";
  std::string out =
      section_heading_html("Grown costs", costs.size(),
                           "These counts are more than 20 % higher than their median in earlier runs.") +
      kTableBegin + "<tr><th></th><th>Cost</th><th>Details</th></tr>\n";
  for (const GrownCost& cost : costs)
    out += fmt::format(
        "<tr><td>{}</td><td>{}</td><td>{}</td></tr>\n",
        cost.is_new ? "<span class=\"badge fail\">new</span>" : "<span class=\"badge skip\">known</span>",
        escape_html(text_of(cost)), file_links_html(links, cost.linked_run_id, cost.linked_case_dir));
  return out + kTableEnd;
}

std::string nightly_kernel_reports_html(const NightlyReport& nightly, const RunFileLinks& links) {
  if (nightly.kernel_reports.empty()) return "";
  std::string out =
      section_heading_html("Kernel reports", nightly.kernel_reports.size(),
                           "Reports with the same title and top stack frames count as one.") +
      kTableBegin +
      "<tr><th></th><th>Report</th><th class=\"num\">Times</th><th>First seen</th><th>Details</th></tr>\n";
  for (const NightlyKernelReport& r : nightly.kernel_reports)
    out += fmt::format(
        R"(<tr><td>{}</td><td><b>{}</b><div class="why">{}{}</div></td>)"
        R"(<td class="num" data-title="Times">{}</td><td data-title="First seen">{}</td><td>{}</td></tr>)"
        "\n",
        r.is_new ? "<span class=\"badge fail\">new</span>" : "<span class=\"badge skip\">known</span>",
        escape_html(r.fingerprint.title),
        r.fingerprint.frames.empty() ? "" : escape_html(r.fingerprint.trace()) + "<br>",
        escape_html(occurrences_text(r)), r.occurrence_count,
        run_time_and_link_html(links, r.first_seen_run_id, r.first_seen_time),
        file_links_html(links, r.linked_run_id, r.linked_case_dir));
  return out + kTableEnd;
}

std::string missing_cases_html(const NightlyReport& nightly, const RunFileLinks& links) {
  const size_t n = nightly.missing_cases.size() + nightly.missing_configurations.size();
  if (n == 0) return "";
  std::string out = section_heading_html(
      "Did not run", n, "These cases had a verdict in the previous week, but did not run tonight.");
  const bool many = nightly.missing_cases.size() > 12;
  for (const MissingCase& one : nightly.missing_configurations)
    out += fmt::format("<p>Nothing ran on <b>{}</b>; last run: {}</p>\n", escape_html(label_of(one.key)),
                       links.link(one.last_run_id, "index.html", one.last_run_id));
  if (many) out += fmt::format("<details><summary>{} cases</summary>", nightly.missing_cases.size());
  out += kTableBegin;
  for (const MissingCase& one : nightly.missing_cases)
    out += fmt::format(
        "<tr><td></td><td>{}{}</td><td>last run: {}</td></tr>\n", escape_html(label_of(one.key)),
        one.skip_reason.empty() ? ""
                                : "<div class=\"why\">skipped: " + escape_html(one.skip_reason) + "</div>",
        links.link(one.last_run_id, "index.html", one.last_run_id));
  return out + kTableEnd + (many ? "</details>" : "");
}

std::string runs_html(const NightlyReport& nightly, const RunFileLinks& links) {
  std::string out = "<h2>What ran</h2>\n";
  out += kTableBegin +
         std::string(
             "<tr><th>Started</th><th>Run</th><th>Host</th><th>Kernel</th><th>Topology</th>"
             R"(<th class="num">Passed</th><th class="num">Failed</th><th class="num">Skipped</th>)"
             R"(<th class="num">Took</th></tr>)"
             "\n");
  for (const StoredRun& run : nightly.runs)
    out += fmt::format(
        R"(<tr><td>{}</td><td>{}</td><td data-title="Host">{}<br><span class="soft">{}</span></td>)"
        R"(<td data-title="Kernel">{} {}<br><code>{}</code></td><td data-title="Topology">{}</td>)"
        R"(<td class="num" data-title="Passed">{}</td><td class="num" data-title="Failed">{}</td>)"
        R"(<td class="num" data-title="Skipped">{}</td><td class="num" data-title="Took">{}</td></tr>)"
        "\n",
        escape_html(format_date_and_time(run.started)), links.link(run.id, "index.html", run.id),
        escape_html(run.host), escape_html(run.qemu_accelerator),
        escape_html(kernel_name_for_users(run.flavour)), escape_html(run.kernel_version),
        escape_html(run.kernel_hash.substr(0, 12)), escape_html(run.topology), run.passed, run.failed,
        run.skipped, human(Duration(run.ended_ns - run.started_ns)));
  return out + kTableEnd;
}

std::string retries_html(const NightlyReport& nightly) {
  std::string out;
  for (const NightlyCase& one : nightly.cases)
    for (const std::string& reason : one.retry_reasons)
      out += fmt::format("<p><b>{}</b>: {}</p>\n", escape_html(label_of(one.key)), escape_html(reason));
  return out.empty() ? "" : "<h2>Retried</h2>\n" + out;
}

std::string header_html(const NightlyReport& nightly) {
  const char* state = nightly.runs.empty() ? "none" : nightly.has_anything_new() ? "fail" : "pass";
  std::string out =
      fmt::format("<header class=\"{}\"><h1>{}</h1>", state, escape_html(nightly_report_headline(nightly)));
  if (!nightly.runs.empty()) {
    const std::string from = format_date_and_time(nightly.runs.front().started),
                      to = format_date_and_time(nightly.runs.back().started);
    size_t passing = 0;
    for (const NightlyCase& one : nightly.cases)
      passing += one.status != CaseStatus::no_verdict && one.latest_failure_rate.failed == 0 ? 1 : 0;
    out += fmt::format("<p class=\"soft\">{} of {} cases passed in {}, started {} UTC</p>", passing,
                       nightly.cases.size(), format_count_with_noun(nightly.runs.size(), "run"),
                       escape_html(from == to ? from : from + " to " + to));
  }
  for (const std::string& id : nightly.unfinished_run_ids)
    out += fmt::format("<p>Run {} did not finish.</p>", escape_html(id));
  if (!nightly.unchecked.empty()) out += "<p><b>Not checked:</b> " + escape_html(nightly.unchecked) + "</p>";
  const OverallDurationChange& overall = nightly.duration_changes.overall;
  if (overall.compared_case_count > 1)
    out += fmt::format("<p class=\"soft\">The median case took {:.2f} times as long as before: {}</p>",
                       std::exp(overall.shift.median), escape_html(overall.text()));
  return out + "</header>\n";
}

}  // namespace

std::string nightly_report_html(const NightlyReport& nightly, const RunFileLinks& links) {
  const auto section = [&](CaseStatus status, const char* title, const char* note) {
    return cases_html(nightly.cases_with_status(status), links, title, note);
  };
  std::string out = fmt::format(
      R"(<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{} - o2lab morning</title>
<style>{}{}{}</style></head><body>
)",
      escape_html(nightly_report_headline(nightly)), html_style, html_graphics_style, kNightlyReportCss);
  out += header_html(nightly);
  out += section(CaseStatus::new_failure, "New failures",
                 "These cases have a finding that earlier runs had less often or never.");
  out +=
      section(CaseStatus::no_verdict, "Without a verdict",
              "These cases ended with an infrastructure error (INFRA), which says nothing about the kernel.");
  out += duration_changes_html(nightly.duration_changes.slower, links, nightly.duration_changes, "Slower");
  out += grown_costs_html(nightly.grown_costs, links);
  out += nightly_kernel_reports_html(nightly, links);
  out += section(CaseStatus::still_failing, "Still failing",
                 "These cases have been failing since the run shown.");
  out += section(CaseStatus::fixed, "Fixed", "These cases failed in earlier runs, but passed tonight.");
  out += section(
      CaseStatus::flaky, "Flaky",
      "These cases pass and fail without a pattern that a kernel change would explain. Brackets show the 95 % Wilson interval of the failure rate.");
  out += section(CaseStatus::known_failure, "Known failures", "Known bugs, and entries of expected.toml.");
  out += duration_changes_html(nightly.duration_changes.faster, links, nightly.duration_changes, "Faster");
  out += retries_html(nightly);
  out += missing_cases_html(nightly, links);
  if (nightly.duration_changes.num_with_too_few_samples > 0)
    out += fmt::format(
        R"(<p class="soft">{} of {} durations have too few measurements to detect a change; more nightly runs or repetitions will help.</p>)"
        "\n",
        nightly.duration_changes.num_with_too_few_samples, nightly.duration_changes.compared);
  return out + runs_html(nightly, links) + "</body></html>\n";
}

RunFileLinks::RunFileLinks(const std::vector<StoredRun>& runs, const fs::path& page)
    : html_file_dir_(fs::absolute(page).lexically_normal().parent_path()) {
  for (const StoredRun& run : runs) run_dirs_by_id_[run.id] = fs::path(run.dir).lexically_normal();
}

bool RunFileLinks::exists(const std::string& run, const std::string& path) const {
  const auto dir = run_dirs_by_id_.find(run);
  std::error_code error;
  return dir != run_dirs_by_id_.end() && fs::exists(dir->second / path, error);
}

std::string RunFileLinks::link(const std::string& run, const std::string& path, const std::string& text,
                               const std::string& anchor) const {
  if (!exists(run, path)) return escape_html(text);
  const fs::path target = (run_dirs_by_id_.at(run) / path).lexically_relative(html_file_dir_);
  return fmt::format("<a href=\"{}{}\">{}</a>", percent_encode_path(target.native()),
                     anchor.empty() ? "" : "#" + percent_encode_path(anchor), escape_html(text));
}

}  // namespace o2lab
