// SPDX-License-Identifier: GPL-2.0-or-later
// Loads the logs of the requests that each node sent to each shared disk.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/event_log.h"
#include "base/fd.h"
#include "disk/disk_log.h"

namespace o2lab {

/// Recorded disk requests by (node, volume).
using DiskRecord = std::map<std::pair<int, int>, std::vector<DiskRequest>>;

/// Reads the disk request logs in `dir`, for nodes 1 to `nodes` and the first `volumes` volumes. Adds to
/// `gaps` a message for each log that is missing, was cut off at its size limit or has unreadable lines.
/// Throws ErrorKind::infra if a log cannot be read at all.
DiskRecord read_disk_request_logs(const fs::path& dir, int nodes, int volumes,
                                  std::vector<std::string>& gaps);

/// Checks the disk request logs for completeness. Returns a message for each node whose kernel traced
/// successful heartbeat writes to a volume (tracepoint o2hb_beat), although the log has no write by that
/// node.
std::vector<std::string> heartbeats_missing_from_disk_log(const std::vector<Event>& timeline,
                                                          const DiskRecord& record);

}  // namespace o2lab
