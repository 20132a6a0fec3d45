// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/html_pages.h"

#include <fmt/format.h>

#include <set>

#include "report/formats/json.h"
#include "report/html/html_case.h"
#include "report/html/html_style.h"
#include "report/html/html_timeline.h"
#include "report/html/html_timeline_script.h"
#include "report/html/svg.h"
#include "report/text/text.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

/// The JavaScript of the HTML report: the copy button and the expansion of a linked case.
/// The report is readable without it.
constexpr char html_script[] = R"js(
'use strict';
const button = document.getElementById('copy');
if (button) {
  const command = document.getElementById('command');
  button.hidden = false;
  button.addEventListener('click', async () => {
    try {
      await navigator.clipboard.writeText(command.textContent);
      button.textContent = 'Copied';
    } catch {
      getSelection().selectAllChildren(command);
      button.textContent = document.execCommand('copy') ? 'Copied' : 'Selected';
    }
    setTimeout(() => { button.textContent = 'Copy'; }, 1500);
  });
}
function expandLinkedCase() {
  const target = location.hash.length > 1 && document.getElementById(decodeURIComponent(location.hash.slice(1)));
  if (!target || target.tagName !== 'DETAILS') return;
  target.open = true;
  target.scrollIntoView();
}
addEventListener('hashchange', expandLinkedCase);
expandLinkedCase();
)js";

std::string next_page_html(size_t number) {
  return fmt::format("<p><a href=\"{}\">More cases</a></p>\n", html_page_name(number + 1));
}

}  // namespace

std::string html_page_name(size_t number) {
  return number == 1 ? "index.html" : fmt::format("cases-{}.html", number);
}

std::string html_page_begin(const std::string& title, const RunResult& run) {
  return fmt::format(
      R"(<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{} - o2lab {}</title>
<style>{}</style>
<style id="graphics">{}</style></head><body>
{})",
      title, escape_html(run.id), html_style, html_graphics_style, timeline_svg_symbol_defs());
}

std::string html_page_end() {
  return fmt::format("<script>{}{}</script></body></html>\n", html_script, html_timeline_script);
}

PaginatedCaseSections::PaginatedCaseSections(const RunResult& run, const CaseLabels& labels,
                                             const std::vector<CaseEvents>& case_events,
                                             const ReportExtras& extras,
                                             const OverflowPageWriter& overflow_pages) {
  std::set<const CaseResult*> on_top;
  for (const DistinctFailure& failure : distinct_failures(run, labels)) on_top.insert(failure.first);
  for (const CaseResult& c : run.cases)
    if (c.dir == kInteractiveLabDirName) on_top.insert(&c);
  size_t number = 1;
  std::string failures, others;
  const auto end_page = [&](bool is_last) {
    const std::string rest = (others.empty() ? "" : timeline_legend_html()) + std::exchange(others, {}) +
                             (is_last ? "" : next_page_html(number));
    if (number == 1) {
      failures_html_ = std::exchange(failures, {});
      if (!rest.empty()) other_cases_html_ = "<h2>Case by case</h2>\n" + rest;
      return;
    }
    const std::string title = fmt::format("Case by case, page {}", number);
    overflow_pages.write(
        html_page_name(number),
        fmt::format("{}<h2>{}</h2><p><a href=\"index.html\">Result of the run and all cases</a></p>\n{}{}{}",
                    html_page_begin(title, run), title, std::exchange(failures, {}), rest, html_page_end()));
  };
  const auto rank = [&](const CaseResult& c) { return on_top.contains(&c) ? 0 : c.failed() ? 1 : 2; };
  for (const int wanted : {0, 1, 2})
    for (size_t i = 0; i < run.cases.size(); ++i) {
      const CaseResult& c = run.cases[i];
      if (rank(c) != wanted) continue;
      const CaseHeading heading{labels.name(c), wanted == 0 || !c.warnings.empty() || run.cases.size() == 1};
      const std::string section = is_external_suite_test(c)
                                      ? external_suite_test_html(c, heading)
                                      : case_html(c, heading, case_events[i].read(), extras);
      if (section.empty()) continue;
      if (const size_t used = failures.size() + others.size();
          used > 0 && used + section.size() > overflow_pages.max_page_bytes) {
        end_page(false);
        ++number;
      }
      (wanted == 0 ? failures : others) += section;
      page_number_by_anchor_.emplace(html_anchor_of(c), number);
    }
  end_page(true);
}

std::string PaginatedCaseSections::link_to(const CaseResult& result) const {
  const std::string anchor = html_anchor_of(result);
  const auto page = page_number_by_anchor_.find(anchor);
  return (page == page_number_by_anchor_.end() || page->second == 1 ? "" : html_page_name(page->second)) +
         "#" + percent_encode_path(anchor);
}

}  // namespace o2lab
