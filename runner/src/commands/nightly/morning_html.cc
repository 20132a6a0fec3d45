// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning_html.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "commands/nightly/morning_text.h"
#include "report/html_style.h"
#include "report/text.h"

namespace o2lab {

namespace {

/// Styles that only this page needs.
constexpr const char* kStyle = R"css(
.earlier i { width: 7px; height: 14px; } .earlier i.tonight { outline: 1.5px solid var(--text); outline-offset: 1px; }
table.morning td { vertical-align: top; } table.morning td, table.morning th { white-space: nowrap; }
table.morning td:nth-child(2) { min-width: 20em; white-space: normal; overflow-wrap: anywhere; }
table.morning .why { font-size: 13px; color: var(--soft); } table.morning pre { margin: 4px 0 0; }
.count { font-weight: 400; color: var(--soft); }
)css";

std::string day_of(const std::string& started) {
  return started.size() < 16 ? started : started.substr(0, 10) + " " + started.substr(11, 5);
}

std::string heading(const char* title, size_t n, const char* note) {
  return fmt::format("<h2>{} <span class=\"count\">{}</span></h2>\n<p class=\"soft\">{}</p>\n", title, n,
                     note);
}

/// One mark per run, oldest first. The red part is the share of failures.
std::string ticks(const std::vector<MorningRun>& runs) {
  std::string out = "<span class=\"earlier\">";
  for (const MorningRun& run : runs) {
    const double failed = 100 * run.rate.share();
    out += fmt::format(
        "<i class=\"{}\" title=\"{}\" style=\"background:linear-gradient(0deg,var(--bad) {:.0f}%,var(--good) {:.0f}%)\"></i>",
        run.tonight ? "tonight" : "",
        html(fmt::format("{}: {} of {} failed", run.id, run.rate.failed, run.rate.ran)), failed, failed);
  }
  return out + "</span>";
}

std::string anchor_in(const std::string& folder) {
  return folder.substr(folder.rfind('/') + 1);
}

std::string files_of(const MorningLinks& links, const std::string& run, const std::string& folder) {
  return links.link(run, "index.html", "page", anchor_in(folder)) + "<br>" +
         links.link(run, folder, "folder");
}

/// Link to the last bundle from tonight's failures. Only the first few failures of a run leave a bundle.
std::string bundle_of(const MorningLinks& links, const MorningCase& c) {
  for (auto at = c.failures.rbegin(); at != c.failures.rend(); ++at)
    if (const std::string bundle = at->second + "/bundle.tar.zst"; links.exists(at->first, bundle))
      return "<br>" + links.link(at->first, bundle, "bundle");
  return "";
}

std::string since_of(const MorningLinks& links, const std::string& run, const std::string& started) {
  return html(day_of(started)) + "<br>" + links.link(run, "index.html", run);
}

/// Draws all measurements of a duration: one column per run, oldest first, scale from 0 s. The later group is
/// highlighted; lines show the medians of both groups.
std::string morning_time_svg(const MorningTime& time) {
  constexpr double chart_width = 220;
  constexpr double chart_height = 56;
  constexpr double edge = 5;
  double most = 1e-6;
  for (const auto* side : {&time.before, &time.now})
    for (const double seconds : *side) most = std::max(most, seconds);
  const double step = (chart_width - 2 * edge) / static_cast<double>(std::max<size_t>(time.runs.size(), 1));
  const auto x = [&](size_t run) { return edge + step * static_cast<double>(run); };
  const auto y = [&](double seconds) {
    return chart_height - edge - (chart_height - 2 * edge) * seconds / most;
  };
  std::string out =
      fmt::format(R"(<svg viewBox="0 0 {0} {1}" width="{0}" height="{1}" role="img" aria-label="{2}">)"
                  R"(<rect class="rail" x="0" y="{3:.1f}" width="{0}" height="1"/>)",
                  chart_width, chart_height, html(fmt::format("{} from run to run", time.name)), y(0));
  const char* now = time.shift.median > 0 ? "bad" : "good";
  for (size_t i = 0; i < time.runs.size(); ++i)
    for (size_t n = 0; n < time.runs[i].seconds.size(); ++n) {
      // Draw measurements of one run side by side, so that equal values stay visible.
      const double at =
          x(i) + step * (static_cast<double>(n) + 0.5) / static_cast<double>(time.runs[i].seconds.size());
      out += fmt::format(
          R"(<circle class="{}" cx="{:.1f}" cy="{:.1f}" r="2.5"><title>{}: {:.2f} s</title></circle>)",
          i < time.since ? "past" : now, at, y(time.runs[i].seconds[n]), html(time.runs[i].id),
          time.runs[i].seconds[n]);
    }
  const auto line = [&](double from, double to, double seconds) {
    out += fmt::format(R"(<line class="bound" x1="{:.1f}" x2="{:.1f}" y1="{:.1f}" y2="{:.1f}"/>)", from, to,
                       y(seconds), y(seconds));
  };
  line(x(0), x(time.since), median(time.before));
  line(x(time.since), x(time.runs.size()), median(time.now));
  return out + "</svg>";
}

constexpr const char* kTable = "<div class=\"scroll\"><table class=\"morning\">\n";
constexpr const char* kTableEnd = "</table></div>\n";

std::string cases_html(const std::vector<const MorningCase*>& all, const MorningLinks& links,
                       const char* title, const char* note) {
  if (all.empty()) return "";
  std::string out = heading(title, all.size(), note) + kTable +
                    "<tr><th>Runs</th><th>Case</th><th>Since</th><th>Look at</th></tr>\n";
  for (const MorningCase* c : all) {
    out += fmt::format("<tr><td>{}</td><td><b>{}</b>", ticks(c->runs), html(label_of(c->key)));
    if (!c->why.empty()) out += "<div class=\"why\">" + html(c->why) + "</div>";
    if (c->shown.failed()) out += "<pre>" + html(one_line(c->shown.reason, 400)) + "</pre>";
    if (!c->shown.expected.empty())
      out += "<div class=\"why\">Expected: " + html(c->shown.expected) + "</div>";
    out += fmt::format("</td><td data-title=\"Since\">{}</td><td>{}</td></tr>\n",
                       c->since ? since_of(links, c->runs[*c->since].id, c->runs[*c->since].started) : "",
                       files_of(links, c->shown.run, c->shown.folder) + bundle_of(links, *c));
  }
  return out + kTableEnd;
}

std::string times_html(const std::vector<MorningTime>& all, const MorningLinks& links,
                       const MorningTimes& looked, const char* title) {
  if (all.empty()) return "";
  const std::string note = fmt::format(
      "{} durations were compared. In brackets: the confidence interval of the change, at {:.4g} % each, so that all of them together hold at {:.0f} %. Changes of less than a tenth are not listed.",
      looked.looked_at, 100 * looked.confidence, 100 * kMorningConfidence);
  std::string out =
      heading(title, all.size(), note.c_str()) + kTable +
      "<tr><th>From run to run</th><th>Time</th><th class=\"num\">Before</th><th class=\"num\">Now</th><th>Shift</th><th>Since</th><th>Look at</th></tr>\n";
  for (const MorningTime& t : all)
    out += fmt::format(
        "<tr><td>{}</td><td><b>{}</b><br>{}{}</td><td class=\"num\" data-title=\"Before\">{:.2f} s<br><span "
        "class=\"soft\">{}</span></td><td class=\"num\" data-title=\"Now\">{:.2f} s<br><span "
        "class=\"soft\">{}</span></td><td data-title=\"Shift\">{:+.2f} s<br><span class=\"soft\">[{:.2f} to "
        "{:.2f}]</span></td><td data-title=\"Since\">{}</td><td>{}</td></tr>\n",
        morning_time_svg(t), html(label_of(t.key)), html(t.name),
        t.is_new ? "" : "<div class=\"why\">reported before</div>", median(t.before), t.before.size(),
        median(t.now), t.now.size(), t.shift.median, t.shift.interval.low, t.shift.interval.high,
        since_of(links, t.runs[t.since].id, t.runs[t.since].started),
        files_of(links, t.shown_run, t.shown_folder));
  return out + kTableEnd;
}

std::string reports_html(const Morning& morning, const MorningLinks& links) {
  if (morning.reports.empty()) return "";
  std::string out =
      heading("Kernel reports", morning.reports.size(),
              "Reports with the same title and first functions count as one.") +
      kTable +
      "<tr><th></th><th>Report</th><th class=\"num\">Times</th><th>First seen</th><th>Look at</th></tr>\n";
  for (const MorningReport& r : morning.reports)
    out += fmt::format(
        "<tr><td>{}</td><td><b>{}</b><div class=\"why\">{}{}</div></td><td class=\"num\" data-title=\"Times\">{}</td><td data-title=\"First seen\">{}</td><td>{}</td></tr>\n",
        r.is_new ? "<span class=\"badge fail\">new</span>" : "<span class=\"badge skip\">known</span>",
        html(r.fingerprint.title), r.fingerprint.frames.empty() ? "" : html(r.fingerprint.trace()) + "<br>",
        html(where_of(r)), r.count, since_of(links, r.first_run, r.first_started),
        files_of(links, r.shown_run, r.shown_folder));
  return out + kTableEnd;
}

std::string missing_html(const Morning& morning, const MorningLinks& links) {
  const size_t n = morning.missing.size() + morning.not_run.size();
  if (n == 0) return "";
  std::string out = heading("Did not run", n, "Had a verdict in the week before, but did not run tonight.");
  const bool many = morning.missing.size() > 12;
  for (const MorningMissing& one : morning.not_run)
    out += fmt::format("<p>Nothing on <b>{}</b>; last {}</p>\n", html(label_of(one.key)),
                       links.link(one.run, "index.html", one.run));
  if (many) out += fmt::format("<details><summary>{} cases</summary>", morning.missing.size());
  out += kTable;
  for (const MorningMissing& one : morning.missing)
    out += fmt::format("<tr><td></td><td>{}{}</td><td>last {}</td></tr>\n", html(label_of(one.key)),
                       one.reason.empty() ? "" : "<div class=\"why\">skipped: " + html(one.reason) + "</div>",
                       links.link(one.run, "index.html", one.run));
  return out + kTableEnd + (many ? "</details>" : "");
}

std::string runs_html(const Morning& morning, const MorningLinks& links) {
  std::string out = "<h2>What ran</h2>\n";
  out +=
      kTable +
      std::string(
          "<tr><th>Started</th><th>Run</th><th>Host</th><th>Kernel</th><th>Topology</th><th class=\"num\">Passed</th><th class=\"num\">Failed</th><th class=\"num\">Skipped</th><th class=\"num\">Took</th></tr>\n");
  for (const StoredRun& run : morning.night)
    out += fmt::format(
        "<tr><td>{}</td><td>{}</td><td data-title=\"Host\">{}<br><span class=\"soft\">{}</span></td><td "
        "data-title=\"Kernel\">{} {}<br><code>{}</code></td><td data-title=\"Topology\">{}</td><td "
        "class=\"num\" data-title=\"Passed\">{}</td><td class=\"num\" data-title=\"Failed\">{}</td><td "
        "class=\"num\" data-title=\"Skipped\">{}</td><td class=\"num\" data-title=\"Took\">{}</td></tr>\n",
        html(day_of(run.started)), links.link(run.id, "index.html", run.id), html(run.host), html(run.accel),
        html(run.flavour), html(run.version), html(run.kernel_hash.substr(0, 12)), html(run.topology),
        run.passed, run.failed, run.skipped, human(Duration(run.ended_ns - run.started_ns)));
  return out + kTableEnd;
}

std::string header_html(const Morning& morning) {
  const char* state = morning.night.empty() ? "none" : morning.anything_new() ? "fail" : "pass";
  std::string out = fmt::format("<header class=\"{}\"><h1>{}</h1>", state, html(morning_headline(morning)));
  if (!morning.night.empty()) {
    const std::string from = day_of(morning.night.front().started), to = day_of(morning.night.back().started);
    size_t passing = 0;
    for (const MorningCase& one : morning.cases)
      passing += one.standing != Standing::no_verdict && one.tonight.failed == 0 ? 1 : 0;
    out += fmt::format("<p class=\"soft\">{} of {} cases passed in {} run{}, started {} UTC</p>", passing,
                       morning.cases.size(), morning.night.size(), morning.night.size() == 1 ? "" : "s",
                       html(from == to ? from : from + " to " + to));
  }
  for (const std::string& id : morning.unfinished)
    out += fmt::format("<p>Run {} did not finish.</p>", html(id));
  const Overall& overall = morning.times.overall;
  if (overall.pairs > 1)
    out += fmt::format(
        "<p class=\"soft\">Whole cases took {:.2f} times as long as before, in the median: {}</p>",
        std::exp(overall.shift.median), html(overall.text()));
  return out + "</header>\n";
}

}  // namespace

std::string morning_html(const Morning& morning, const MorningLinks& links) {
  const auto section = [&](Standing standing, const char* title, const char* note) {
    return cases_html(morning.of(standing), links, title, note);
  };
  std::string out = fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
      "<title>{} - o2lab morning</title>\n<style>{}{}</style></head><body>\n",
      html(morning_headline(morning)), html_style, kStyle);
  out += header_html(morning);
  out += section(Standing::new_failure, "New failures", "Failed tonight, but never, or less often, before.");
  out += section(Standing::no_verdict, "Without a verdict",
                 "The lab could not judge them (INFRA), which says nothing about the kernel.");
  out += times_html(morning.times.slower, links, morning.times, "Slower");
  out += reports_html(morning, links);
  out += section(Standing::still_failing, "Still failing", "Failed every time since the named run.");
  out += section(Standing::fixed, "Fixed", "Failed before, but passed tonight.");
  out += section(
      Standing::flaky, "Flaky",
      "Pass and fail without a pattern that a kernel change would explain. In brackets: Wilson's 95 % interval of the failure rate.");
  out += section(Standing::known_failure, "Failing as expected", "Known failures in cases/expected.toml.");
  out += times_html(morning.times.faster, links, morning.times, "Faster");
  out += missing_html(morning, links);
  if (morning.times.too_few > 0)
    out += fmt::format(
        "<p class=\"soft\">{} of {} durations have too few measurements to detect a change; more nights or repetitions will help.</p>\n",
        morning.times.too_few, morning.times.looked_at);
  return out + runs_html(morning, links) + "</body></html>\n";
}

MorningLinks::MorningLinks(const std::vector<StoredRun>& runs, const fs::path& page)
    : page_dir_(fs::absolute(page).lexically_normal().parent_path()) {
  for (const StoredRun& run : runs) dirs_[run.id] = fs::path(run.dir).lexically_normal();
}

bool MorningLinks::exists(const std::string& run, const std::string& path) const {
  const auto dir = dirs_.find(run);
  std::error_code error;
  return dir != dirs_.end() && fs::exists(dir->second / path, error);
}

std::string MorningLinks::link(const std::string& run, const std::string& path, const std::string& words,
                               const std::string& anchor) const {
  if (!exists(run, path)) return html(words);
  const fs::path target = (dirs_.at(run) / path).lexically_relative(page_dir_);
  return fmt::format("<a href=\"{}{}\">{}</a>", href(target.native()),
                     anchor.empty() ? "" : "#" + href(anchor), html(words));
}

}  // namespace o2lab
