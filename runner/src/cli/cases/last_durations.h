// SPDX-License-Identifier: GPL-2.0-or-later
// Reads case durations from earlier runs, to schedule long cases first and to estimate the remaining time.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "base/fd.h"
#include "caseapi/case_spec.h"
#include "run/case_times.h"

namespace o2lab {

/// Returns the real time of the last result of each case in the history of the directory `results`.
std::map<std::string, Duration> latest_case_durations(const fs::path& results);

/// Returns a function that looks up the duration of a case in `durations`, for the scheduler. The function
/// returns zero for a case that is not in the map.
std::function<Duration(const RegisteredCase&)> durations_by_name(std::map<std::string, Duration> durations);
/// The same for the recorded times of a run with these options.
std::function<Duration(const RegisteredCase&)> recorded_durations(const RunOptions& options);

}  // namespace o2lab
