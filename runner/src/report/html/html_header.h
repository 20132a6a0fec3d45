// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the top of the HTML report: the result of the run, what it ran on, and the list of failures.
#pragma once

#include <string>

#include "report/html/html_pages.h"

namespace o2lab {

/// Returns the result of the run in one sentence, as plain text.
std::string run_headline(const RunResult& run, const ReportExtras& extras);

std::string run_header_html(const RunResult& run, const CaseLabels& labels, const ReportExtras& extras,
                            const PaginatedCaseSections& sections);

}  // namespace o2lab
