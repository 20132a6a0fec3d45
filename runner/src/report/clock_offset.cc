// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/clock_offset.h"

namespace o2lab {

void shift(CaseResult& result, Duration by) {
  result.started += by;
  result.ended += by;
  for (std::vector<Finding>* findings : {&result.messages, &result.retried_findings})
    for (Finding& one : *findings)
      if (one.at) *one.at += by;
  for (std::vector<CaseKernelReport>* reports : {&result.kernel_reports, &result.retried_reports})
    for (CaseKernelReport& one : *reports) one.at += by;
}

void shift(Event& event, Duration by) {
  event.at += by;
  if (!event.is(event_type::kGuestClock) || !event.fields.contains("clock")) return;
  // Each point stores the offset from guest time to host time (console/guest_clock.h), so it must be shifted
  // too.
  for (auto& stretch : event.fields["clock"])
    for (auto& point : stretch.at("points")) point.at(1) = point.at(1).get<int64_t>() + by.count();
}

Duration file_clock_offset(const RunResult& run, const std::string& folder) {
  if (!run.statistics.contains("file_clock_ns")) return {};
  return Duration(run.statistics["file_clock_ns"].value(folder, int64_t{0}));
}

void set_file_clock(RunResult& run, const std::string& folder, Duration clock) {
  if (clock != Duration::zero()) run.statistics["file_clock_ns"][folder] = clock.count();
}

}  // namespace o2lab
