// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html_pages.h"

#include <fmt/format.h>

#include "report/html_case.h"
#include "report/html_style.h"
#include "report/html_timeline_script.h"
#include "report/svg.h"
#include "report/text.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

/// The JavaScript of the HTML report: the copy button, the "failed only" filter and the expansion of a linked
/// case. The report is readable without it.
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
const onlyFailedCheckbox = document.getElementById('only-failed');
if (onlyFailedCheckbox) {
  onlyFailedCheckbox.parentElement.hidden = false;
  onlyFailedCheckbox.addEventListener('change',
    () => document.body.classList.toggle('only-failed', onlyFailedCheckbox.checked));
}
function expandLinkedCase() {
  const target = location.hash.length > 1 && document.getElementById(decodeURIComponent(location.hash.slice(1)));
  if (!target || target.tagName !== 'DETAILS') return;
  document.body.classList.remove('only-failed');
  if (onlyFailedCheckbox) onlyFailedCheckbox.checked = false;
  target.open = true;
  target.scrollIntoView();
}
addEventListener('hashchange', expandLinkedCase);
expandLinkedCase();
)js";

std::string legend_html() {
  return R"(<div class="legend">
<span><svg width="12" height="12"><path class="fault" d="M6 0l6 6l-6 6l-6 -6z"/></svg>fault begins or ends</span>
<span><svg width="16" height="12"><rect class="band" width="16" height="12"/></svg>fault is active</span>
<span><svg width="12" height="12"><rect class="bad" x="1" y="1" width="10" height="10"/></svg>death, fence, kernel report</span>
<span><svg width="16" height="12"><rect class="expected" x="1" y="1" width="14" height="10"/></svg>death expected</span>
<span><svg width="12" height="12"><circle class="good" cx="6" cy="6" r="5"/></svg>up, connected, recovered</span>
<span><svg width="12" height="12"><circle class="info" cx="6" cy="6" r="3.5"/></svg>down, silence, quorum</span>
<span><svg width="12" height="14"><rect class="step" x="4" width="3" height="14"/></svg>step of the case</span>
<span><svg width="16" height="12"><rect class="recovery" width="16" height="12"/></svg>recovery</span>
<span><svg width="16" height="12"><path class="beats" d="M3 3v6M8 3v6M13 3v6"/></svg>heartbeat write</span>
<span><svg width="16" height="12"><rect class="member" y="4" width="16" height="2"/><rect class="connected" y="6" width="16" height="2"/></svg>one row per peer: seen as up, connected</span>
</div>
<p class="soft zoomhelp" hidden>Timelines: zoom with Ctrl and the mouse wheel or with the buttons, drag to move, double-click to reset. Point at anything for its exact time.</p>
)";
}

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
<style>{}</style></head><body>
{})",
      title, escape_html(run.id), html_style, timeline_svg_symbol_defs());
}

std::string html_page_end() {
  return fmt::format("<script>{}{}</script></body></html>\n", html_script, html_timeline_script);
}

PaginatedCaseSections::PaginatedCaseSections(const RunResult& run, const std::vector<CaseEvents>& case_events,
                                             const ReportExtras& extras,
                                             const OverflowPageWriter& overflow_pages) {
  size_t number = 1;
  std::string sections;
  const auto end_page = [&](bool is_last) {
    const std::string body =
        legend_html() + std::exchange(sections, {}) + (is_last ? "" : next_page_html(number));
    if (number == 1) {
      first_page_html_ = "<h2>Case by case</h2>\n" + body;
      return;
    }
    const std::string title = fmt::format("Case by case, page {}", number);
    overflow_pages.write(
        html_page_name(number),
        fmt::format("{}<h2>{}</h2><p><a href=\"index.html\">Result of the run and all cases</a></p>\n{}{}",
                    html_page_begin(title, run), title, body, html_page_end()));
  };
  for (const bool failed : {true, false})
    for (size_t i = 0; i < run.cases.size(); ++i) {
      const CaseResult& c = run.cases[i];
      if (c.failed() != failed) continue;
      const std::vector<Event> events = case_events[i].read();
      const std::string section =
          is_external_suite_test(c)
              ? external_suite_test_html(c)
              : case_html(c, events, build_time_spans(events, c.started, c.ended), extras);
      if (section.empty()) continue;
      if (!sections.empty() && sections.size() + section.size() > overflow_pages.max_page_bytes) {
        end_page(false);
        ++number;
      }
      sections += section;
      page_number_by_anchor_.emplace(html_anchor_of(c), number);
    }
  if (!run.cases.empty()) end_page(true);
}

std::string PaginatedCaseSections::link_to(const CaseResult& result) const {
  const std::string anchor = html_anchor_of(result);
  const auto page = page_number_by_anchor_.find(anchor);
  return (page == page_number_by_anchor_.end() || page->second == 1 ? "" : html_page_name(page->second)) +
         "#" + percent_encode_path(anchor);
}

}  // namespace o2lab
