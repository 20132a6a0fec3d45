// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the head and foot of each page of the HTML report, and distributes the case sections over pages.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "report/html.h"

namespace o2lab {

/// Returns the start of an HTML report page, up to the opening of its body. `title` must already be escaped
/// as HTML.
std::string html_page_begin(const std::string& title, const RunResult& run);
std::string html_page_end();

/// Renders the HTML section of each case, failed cases first, and splits the sections into pages. The
/// constructor writes the second and later pages. The caller embeds the first page in index.html.
class PaginatedCaseSections {
 public:
  PaginatedCaseSections(const RunResult& run, const std::vector<CaseEvents>& case_events,
                        const ReportExtras& extras, const OverflowPageWriter& overflow_pages);

  /// Returns the sections for index.html, with their heading.
  const std::string& first_page_html() const { return first_page_html_; }
  /// Returns the URL of the section of a case, relative to index.html.
  std::string link_to(const CaseResult& result) const;

 private:
  std::string first_page_html_;
  /// number of the page that holds each case's section, keyed by HTML anchor
  std::map<std::string, size_t> page_number_by_anchor_;
};

}  // namespace o2lab
