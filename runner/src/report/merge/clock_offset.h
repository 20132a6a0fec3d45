// SPDX-License-Identifier: GPL-2.0-or-later
// Converts timestamps between the monotonic clocks of different boots or hosts, for resumed and merged runs.
#pragma once

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// Adds `time_offset` to all timestamps of a case result or an event. This converts timestamps from another
/// boot or host to the monotonic clock of this run. The files in the case's directory are not changed; see
/// case_files_clock_offset().
void shift_timestamps(CaseResult& result, Duration time_offset);
void shift_timestamps(Event& event, Duration time_offset);

/// Returns the value to add to a timestamp in order to convert it from one monotonic clock to another. Each
/// clock is identified by its offset from the wall clock, as returned by wall_offset_ns().
inline Duration clock_difference(int64_t from_wall_offset_ns, int64_t to_wall_offset_ns) {
  return Duration(from_wall_offset_ns - to_wall_offset_ns);
}

/// Returns the offset that converts the timestamps in the files of a case directory to the monotonic clock of
/// the run. The offset is zero unless the run combines cases from several boots or hosts.
Duration case_files_clock_offset(const RunResult& run, const std::string& folder);
void set_file_clock_offset(RunResult& run, const std::string& folder, Duration clock);

}  // namespace o2lab
