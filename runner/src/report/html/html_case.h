// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the section of one case in the HTML report.
#pragma once

#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"
#include "report/html/extras.h"

namespace o2lab {

/// Returns a "<span class=badge ...>" element with the verdict.
std::string verdict_badge_html(const CaseResult& result);

/// Returns the HTML id of a case, for links of the form "index.html#ID". The id is the full name, followed by
/// ".2" and so on for repetitions.
std::string html_anchor_of(const CaseResult& result);

/// How the section of a case appears on its page.
struct CaseHeading {
  std::string name;      ///< plain text
  bool is_open = false;  ///< the section is expanded
};

/// Returns the HTML section of one case. `events` are the events of the case, with timestamps on the host's
/// clock.
std::string case_html(const CaseResult& result, const CaseHeading& heading, const std::vector<Event>& events,
                      const ReportExtras& extras);

/// Returns the HTML section for one test of an external test suite if the test failed, otherwise an empty
/// string. Links to a test without a section lead to the section of the suite's case.
std::string external_suite_test_html(const CaseResult& test, const CaseHeading& heading);

}  // namespace o2lab
