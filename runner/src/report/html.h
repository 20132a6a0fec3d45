// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/case_events.h"
#include "report/extras.h"

namespace o2lab {

/// Markers around ReportExtras::section, so that it can be kept when the page is written again.
inline constexpr char section_begin[] = "<!--section-->";
inline constexpr char section_end[] = "<!--/section-->";

/// Takes the sections of cases that do not fit into index.html. A browser would not open a single page with
/// thousands of timelines.
struct FurtherPages {
  size_t max_bytes = std::numeric_limits<size_t>::max();  ///< of the sections on one page
  std::function<void(const std::string& name, const std::string& text)> write = {};
};
/// "index.html" for page 1, then "cases-2.html" and so on.
std::string html_page_name(size_t number);

/// Returns index.html of a run: a file that works offline (a Content-Security-Policy forbids loading
/// anything), light or dark by the system setting. Links are relative to the run directory. `parts`: from
/// split_events().
std::string index_html(const RunResult& run, const std::vector<CaseEvents>& parts,
                       const ReportExtras& extras = {}, const FurtherPages& further = {});

}  // namespace o2lab
