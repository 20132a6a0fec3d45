// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/regenerate_reports.h"

#include <fmt/format.h>

#include "base/error.h"
#include "history/history.h"
#include "history/stored_runs.h"
#include "report/events/run_events.h"
#include "report/html/html.h"
#include "report/outcome.h"
#include "report/write.h"

namespace o2lab {

namespace {

/// Returns the section that `o2lab series` added to the HTML report. The section must be preserved, because
/// its table of results per patch cannot be rebuilt from the stored case results.
std::string extract_patch_series_section(const std::string& html) {
  const size_t begin = html.find(section_begin);
  const size_t end = html.find(section_end);
  if (begin == std::string::npos || end == std::string::npos || end < begin) return "";
  const size_t from = begin + std::string_view(section_begin).size();
  return html.substr(from, end - from);
}

/// Checks each time that the case measured against its stored lower and upper bound. Changes a passed case to
/// failed if a time is out of bounds.
void recheck_timing_bounds(CaseResult& c) {
  for (Interval& i : c.intervals) {
    i = make_interval(i.name, i.measured, i.lower, i.upper);
    if (i.ok || c.verdict != Verdict::pass) continue;
    c.verdict = Verdict::fail;
    c.failure = FailureClass::expectation;
    c.messages.push_back({fmt::format("{} is out of its bounds, as judged anew", i.name)});
  }
}

}  // namespace

RunResult regenerate_reports(const fs::path& dir) {
  RunResult run = read_run(dir);
  // The timing check is skipped for special runs whose cases are meant to fail, because times outside the
  // bounds are expected there.
  if (not_comparable_reason(dir).empty())
    for (CaseResult& c : run.cases) recheck_timing_bounds(c);
  EventIndex events = read_events(dir);
  add_missing_incidents(run, events);
  const std::vector<CaseEvents> parts = split_events_by_case(run, std::move(events));
  ReportExtras extras;
  extras.extra_section_html = extract_patch_series_section(read_file_or_empty(dir / "index.html"));
  std::error_code error;
  if (extras.extra_section_html.empty() && fs::exists(dir / "matrix.json", error))
    fail(
        ErrorKind::input,
        "{}: cannot regenerate the HTML report: an older `o2lab series` wrote it, and its table of results per patch would be lost",
        dir.native());
  extras.earlier_results = store_in_history(run, dir);
  write_run_reports(run, parts, dir, extras);
  return run;
}

}  // namespace o2lab
