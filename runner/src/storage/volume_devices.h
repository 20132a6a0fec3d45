// SPDX-License-Identifier: GPL-2.0-or-later
// Maps the device numbers in kernel messages and trace events to volumes. The numbers of device-mapper
// devices depend on the node and the boot, so each node announces them in its trace buffer. Checkpoints keep
// these announcements with the other trace events.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

/// Returns shell commands that announce `device` as the device of a volume and link /dev/sharedN to it. A
/// device that does not exist yet needs its `number`, MAJOR:MINOR.
std::string link_volume_command(int volume, const std::string& device, const std::string& number = "");

/// The devices of the volumes on each node and in each boot.
class VolumeDevices {
 public:
  /// `timeline` must be in order, and must include the events that is_relevant() selects.
  explicit VolumeDevices(const std::vector<Event>& timeline);
  static bool is_relevant(const Event& event);

  /// Returns the volume on the device that `event` mentions, or nothing if the device is not a volume of the
  /// lab. `device` is "MAJOR:MINOR". In a boot without announcements, volume N is the Nth SCSI disk.
  std::optional<int> volume_of(const Event& event, const std::string& device) const;
  /// Returns the volume that an o2hb_beat trace event refers to, or nothing for any other event.
  std::optional<int> volume_of_heartbeat(const Event& event) const;

 private:
  struct Announcement {
    TimePoint at;
    std::string device;
    int volume = 0;
  };
  struct Boot {
    TimePoint since;
    std::vector<Announcement> announcements;
  };
  std::map<int, std::vector<Boot>> boots_by_node_;
};

}  // namespace o2lab
