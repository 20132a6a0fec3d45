// SPDX-License-Identifier: GPL-2.0-or-later
// Reads case durations from earlier runs, to schedule long cases first and to estimate the remaining time.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "base/fd.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Returns the wall-clock duration of each case in the newest run below `results` that contains the case.
/// Reads only the last 40 runs and skips unreadable ones.
std::map<std::string, Duration> latest_case_durations(const fs::path& results);

/// Returns a function that looks up the duration of a case in `durations`, for the scheduler. The function
/// returns zero for a case that is not in the map.
std::function<Duration(const RegisteredCase&)> durations_by_name(std::map<std::string, Duration> durations);

}  // namespace o2lab
