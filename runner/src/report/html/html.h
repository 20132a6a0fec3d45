// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the HTML report of a run.
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/events/case_events.h"
#include "report/html/extras.h"

namespace o2lab {

/// HTML comments that enclose ReportExtras::extra_section_html in index.html, so that the section can be
/// found and preserved when the report is regenerated.
inline constexpr char section_begin[] = "<!--section-->";
inline constexpr char section_end[] = "<!--/section-->";

/// Writes the extra HTML pages for the case sections that do not fit into index.html. The report is split
/// because a browser could not open a single page with thousands of timelines.
struct OverflowPageWriter {
  size_t max_page_bytes =
      std::numeric_limits<size_t>::max();  ///< maximum total size of the sections on one page
  std::function<void(const std::string& name, const std::string& text)> write = {};
};
/// Returns "index.html" for page 1, then "cases-2.html" and so on.
std::string html_page_name(size_t number);

/// Returns the contents of a run's index.html. The file works offline (a Content-Security-Policy forbids
/// loading anything) and follows the system's light or dark theme. Links are relative to the run directory.
/// `case_events` comes from split_events_by_case().
std::string index_html(const RunResult& run, const std::vector<CaseEvents>& case_events,
                       const ReportExtras& extras = {}, const OverflowPageWriter& overflow_pages = {});

}  // namespace o2lab
