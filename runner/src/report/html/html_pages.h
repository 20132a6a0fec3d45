// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the head and foot of each page of the HTML report, and distributes the case sections over pages.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "report/html/case_labels.h"
#include "report/html/html.h"

namespace o2lab {

/// Returns the start of an HTML report page, up to the opening of its body. `title` must already be escaped
/// as HTML.
std::string html_page_begin(const std::string& title, const RunResult& run);
std::string html_page_end();

/// Renders the HTML section of each case, and splits the sections into pages. The constructor writes the
/// second and later pages. The caller embeds the first page in index.html.
class PaginatedCaseSections {
 public:
  PaginatedCaseSections(const RunResult& run, const CaseLabels& labels,
                        const std::vector<CaseEvents>& case_events, const ReportExtras& extras,
                        const OverflowPageWriter& overflow_pages);

  /// Returns the expanded sections for the top of index.html: one for each of distinct_failures().
  const std::string& failures_html() const { return failures_html_; }
  /// Returns the other sections of index.html, with their heading.
  const std::string& other_cases_html() const { return other_cases_html_; }
  /// Returns the URL of the section of a case, relative to index.html.
  std::string link_to(const CaseResult& result) const;

 private:
  std::string failures_html_, other_cases_html_;
  /// number of the page that holds each case's section, keyed by HTML anchor
  std::map<std::string, size_t> page_number_by_anchor_;
};

}  // namespace o2lab
