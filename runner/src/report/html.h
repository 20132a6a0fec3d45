// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the HTML report of a run.
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/case_events.h"
#include "report/extras.h"

namespace o2lab {

/// Markers around ReportExtras::section, so that the section can be preserved when the report is regenerated.
inline constexpr char section_begin[] = "<!--section-->";
inline constexpr char section_end[] = "<!--/section-->";

/// Receives the pages with the case sections that do not fit into index.html. A browser could not open a
/// single page with thousands of timelines.
struct OverflowPages {
  size_t max_bytes = std::numeric_limits<size_t>::max();  ///< maximum total size of the sections on one page
  std::function<void(const std::string& name, const std::string& text)> write = {};
};
/// Returns "index.html" for page 1, then "cases-2.html" and so on.
std::string html_page_name(size_t number);

/// Returns index.html of a run. The file works offline (a Content-Security-Policy forbids loading anything)
/// and follows the system's light or dark theme. Links are relative to the run directory. `parts` comes from
/// split_events().
std::string index_html(const RunResult& run, const std::vector<CaseEvents>& parts,
                       const ReportExtras& extras = {}, const OverflowPages& further = {});

}  // namespace o2lab
