// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/disk_record.h"

#include <algorithm>
#include <set>

#include "cluster/cluster.h"
#include "storage/volume_devices.h"

namespace o2lab {

DiskRecord read_disk_request_logs(const fs::path& dir, int nodes, int volumes,
                                  std::vector<std::string>& gaps) {
  DiskRecord record;
  for (int volume = 0; volume < volumes; ++volume)
    for (int node = 1; node <= nodes; ++node) {
      const std::string name = disk_log_name(node, volume);
      DiskLog log(dir / name);
      log.refresh();
      record[{node, volume}] = log.requests();
      if (!fs::exists(dir / name)) gaps.push_back(name + " is missing");
      if (log.full()) gaps.push_back(name + " was cut off at its size limit");
      if (log.skipped() > 0) gaps.push_back(fmt::format("{} has {} unreadable lines", name, log.skipped()));
    }
  return record;
}

std::vector<std::string> heartbeats_missing_from_disk_log(const std::vector<Event>& timeline,
                                                          const DiskRecord& record) {
  const VolumeDevices devices(timeline);
  std::set<std::pair<int, int>> heartbeating;
  for (const Event& event : timeline)
    if (const auto volume = devices.volume_of_heartbeat(event))
      if (event.fields.value("errno", "0") == "0") heartbeating.emplace(event.node, *volume);
  std::vector<std::string> out;
  for (const auto& path : heartbeating) {
    const auto requests = record.find(path);
    if (requests == record.end() || std::none_of(requests->second.begin(), requests->second.end(),
                                                 [](const DiskRequest& r) { return r.changes_data(); }))
      out.push_back(fmt::format("node{} reported heartbeats on shared{}, but {} has no writes by it",
                                path.first, path.second, disk_log_name(path.first, path.second)));
  }
  return out;
}

}  // namespace o2lab
