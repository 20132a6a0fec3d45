// SPDX-License-Identifier: GPL-2.0-or-later
// Collects the files that a finished case leaves in its directory.
#pragma once

#include <map>
#include <string>

#include "base/event_log.h"
#include "base/fd.h"
#include "cluster/heartbeat_block.h"
#include "judge/result.h"

namespace o2lab {

/// Returns the last lines of a console, as the reports of a failed case show them.
std::string console_tail_of(const std::string& console);

/// Adds to a result that has its verdict everything that follows from the events and recordings of the case,
/// or of an interactive lab. Writes the derived files, such as case.log, nodeN.dmesg and heartbeat.json, and
/// lists all files.
void complete_case_result(const fs::path& run_dir, const fs::path& case_dir, std::vector<Event> events,
                          const std::map<int, HeartbeatRegion>& regions, CaseResult& result);

}  // namespace o2lab
