// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/distribution_svg.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "report/text.h"
#include "stats/statistics.h"

namespace o2lab {
namespace {

constexpr double kDotPlotWidthPx = 500;
constexpr double kDotPlotHeightPx = 46;

struct ReactionTimeKind {
  const char* what;
  const char* title;
  const char* text;
};
constexpr ReactionTimeKind kTimingKinds[] = {
    // The history stores this kind as "fenced", not "fence", because older o2lab versions used "fence" for
    // node deaths of any cause.
    {"fenced", "Fence", "from a fault to the death of the node that is fenced because of it"},
    {"detect", "Detect", "from the death of a node until the first survivor sees it down"},
    {"recover", "Recover",
     "from the death of a node to the end of the last journal replay or lock domain recovery"},
    {"resume", "Resume", "longest time in which a writer on a survivor could not write"},
};

std::vector<double> seconds_of(const std::vector<ReactionTime>& timings) {
  std::vector<double> out;
  for (const ReactionTime& one : timings) out.push_back(one.seconds);
  return out;
}

/// Returns the reaction times of one kind (such as "detect"), grouped by the cluster timeouts under which
/// they were measured.
std::map<std::string, std::vector<ReactionTime>> group_by_timeouts(const std::vector<ReactionTime>& timings,
                                                                   const std::string& what) {
  std::map<std::string, std::vector<ReactionTime>> out;
  for (const ReactionTime& one : timings)
    if (one.kind == what) out[one.cluster_timeouts].push_back(one);
  return out;
}

std::string dots_svg(const std::vector<ReactionTime>& timings, const char* kind, double y, double scale,
                     size_t limit) {
  std::string out;
  size_t n = 0;
  for (const ReactionTime& one : timings) {
    if (++n > limit) break;
    // Spread the dots over three rows, so that equal values stay visible.
    out += fmt::format(R"(<circle class="{}" cx="{:.1f}" cy="{:.1f}" r="3.5" data-l="{}: {:.2f} s"/>)", kind,
                       one.seconds * scale, y + static_cast<double>(n % 3) * 3, escape_html(one.case_name),
                       one.seconds);
  }
  return out;
}

/// Returns the HTML table row that plots one kind of reaction time, measured under one set of cluster
/// timeouts.
std::string distribution_row_html(const ReactionTimeKind& row, const std::string& timeouts,
                                  const std::vector<ReactionTime>& this_run,
                                  const std::vector<ReactionTime>& earlier_runs) {
  const std::vector<double> values = seconds_of(this_run), before = seconds_of(earlier_runs);
  double max_seconds = *std::max_element(values.begin(), values.end());
  if (!before.empty()) max_seconds = std::max(max_seconds, *std::max_element(before.begin(), before.end()));
  const double scale = (kDotPlotWidthPx - 20) / std::max(max_seconds, 1e-6);
  const double q1 = quantile(values, 0.25), middle = median(values), q3 = quantile(values, 0.75);
  std::string out = fmt::format(
      R"(<tr><td><b>{}</b>{}<br><span class="soft">{}</span></td><td>)"
      R"(<svg class="spread" viewBox="-6 0 {} {}" width="{}" height="{}" role="img" aria-label="{}">)",
      row.title, timeouts.empty() ? "" : " " + escape_html(timeouts), row.text, kDotPlotWidthPx,
      kDotPlotHeightPx, kDotPlotWidthPx, kDotPlotHeightPx, row.title);
  out += fmt::format(R"(<rect class="rail" x="0" y="32" width="{:.0f}" height="1"/>)", kDotPlotWidthPx - 20);
  out += fmt::format(R"(<rect class="box" x="{:.1f}" y="13" width="{:.1f}" height="17"/>)", q1 * scale,
                     std::max((q3 - q1) * scale, 1.0));
  out += fmt::format(R"(<rect class="middle" x="{:.1f}" y="11" width="2" height="21"/>)", middle * scale - 1);
  out += dots_svg(earlier_runs, "past", 4, scale, 400);
  out += dots_svg(this_run, "now", 18, scale, 1000);
  for (const double fraction : {0.0, 0.25, 0.5, 0.75, 1.0})
    out += fmt::format(R"(<text class="tick{}" x="{:.1f}" y="44">{:.3g} s</text>)",
                       fraction == 0   ? " first"
                       : fraction == 1 ? " last"
                                       : "",
                       max_seconds * fraction * scale, max_seconds * fraction);
  return out + fmt::format(R"(</svg></td><td class="num" data-title="Times">{}</td>)"
                           R"(<td class="num" data-title="Median">{:.2f} s</td>)"
                           R"(<td class="num" data-title="Middle half">{:.2f} to {:.2f} s</td>)"
                           R"(<td class="num soft" data-title="Earlier median">{}</td></tr>)"
                           "\n",
                           values.size(), middle, q1, q3,
                           before.empty() ? "" : fmt::format("{:.2f} s ({})", median(before), before.size()));
}

}  // namespace

std::string reaction_time_distributions_html(const std::vector<ReactionTime>& this_run,
                                             const std::vector<ReactionTime>& earlier_runs) {
  std::string out;
  for (const ReactionTimeKind& row : kTimingKinds) {
    auto before = group_by_timeouts(earlier_runs, row.what);
    for (const auto& [timeouts, times] : group_by_timeouts(this_run, row.what))
      out += distribution_row_html(row, timeouts, times, before[timeouts]);
  }
  if (out.empty()) return "";
  return R"(<h2>How long it took</h2><div class="scroll"><table class="spreads"><tr><th>What</th>)"
         R"(<th></th><th class="num">Times</th><th class="num">Median</th>)"
         R"(<th class="num">Middle half</th><th class="num">Earlier median</th></tr>)"
         "\n" +
         out +
         "</table></div>"
         R"(<p class="soft">Each set of timeouts has its own row and scale. The allowed times are in the section of each case. Faint dots are the same cases in earlier runs.</p>)"
         "\n";
}

}  // namespace o2lab
