// SPDX-License-Identifier: GPL-2.0-or-later
// Collects the files that a finished case leaves in its directory.
#pragma once

#include <map>
#include <string>

#include "base/fd.h"
#include "cluster/heartbeat_block.h"
#include "judge/result.h"

namespace o2lab {

/// Returns the last lines of a console, as the reports of a failed case show them.
std::string console_tail_of(const std::string& console);

/// Derives files from the recordings of a case (nodeN.dmesg from nodeN.console, heartbeat.json from
/// disk-nodeN.log) and lists all files of the case in `result`. If the case failed, also adds the end of the
/// most relevant console.
void collect_artefacts(const fs::path& run_dir, const fs::path& case_dir, int nodes,
                       const std::map<int, HeartbeatRegion>& regions, CaseResult& result);

}  // namespace o2lab
