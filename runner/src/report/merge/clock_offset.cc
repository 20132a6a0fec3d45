// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/merge/clock_offset.h"

namespace o2lab {

void shift_timestamps(CaseResult& result, Duration time_offset) {
  result.started += time_offset;
  result.ended += time_offset;
  for (std::vector<Finding>* findings : {&result.messages, &result.retried_findings})
    for (Finding& one : *findings)
      if (one.at) *one.at += time_offset;
  for (std::vector<CaseKernelReport>* reports : {&result.kernel_reports, &result.retried_reports})
    for (CaseKernelReport& one : *reports) one.at += time_offset;
}

void shift_timestamps(Event& event, Duration time_offset) {
  event.at += time_offset;
  if (!event.is(event_type::kGuestClock) || !event.fields.contains("clock")) return;
  // A guest_clock event holds calibration points (console/guest_clock.h). Each point stores the offset from
  // guest time to host time, so the offset must move together with the host timestamps.
  for (auto& stretch : event.fields["clock"])
    for (auto& point : stretch.at("points")) point.at(1) = point.at(1).get<int64_t>() + time_offset.count();
}

Duration case_files_clock_offset(const RunResult& run, const std::string& folder) {
  if (!run.statistics.contains("file_clock_ns")) return {};
  return Duration(run.statistics["file_clock_ns"].value(folder, int64_t{0}));
}

void set_file_clock_offset(RunResult& run, const std::string& folder, Duration clock) {
  if (clock != Duration::zero()) run.statistics["file_clock_ns"][folder] = clock.count();
}

}  // namespace o2lab
