// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "base/fd.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Returns how long each case took on the host's clock, from the newest run below `results` that has it.
/// Reads only the last 40 runs and skips unreadable ones.
std::map<std::string, Duration> last_durations(const fs::path& results);

/// Such durations as a function for Rounds. It returns zero for a case that is not among them.
std::function<Duration(const RegisteredCase&)> durations_by_name(std::map<std::string, Duration> durations);

}  // namespace o2lab
