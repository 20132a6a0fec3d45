// SPDX-License-Identifier: GPL-2.0-or-later
// Converts timestamps between the monotonic clocks of different boots or hosts, for resumed and merged runs.
#pragma once

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// Adds `by` to all timestamps, which converts those of another boot or host to the clock of this run. The
/// files of the case keep their timestamps; see file_clock_offset().
void shift(CaseResult& result, Duration by);
void shift(Event& event, Duration by);

/// Returns the value to add to a timestamp in order to convert it from one clock to another. `from` and `to`
/// are the wall_offset_ns() of the two clocks.
inline Duration clock_difference(int64_t from, int64_t to) {
  return Duration(from - to);
}

/// Returns the value to add to the timestamps in the files of a case directory in order to get the clock of
/// the run. It is zero unless the run combines cases from several boots or hosts.
Duration file_clock_offset(const RunResult& run, const std::string& folder);
void set_file_clock(RunResult& run, const std::string& folder, Duration clock);

}  // namespace o2lab
