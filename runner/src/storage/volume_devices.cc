// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/volume_devices.h"

#include <fmt/format.h>

#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr const char* kVolumeDeviceField = "volume_device";

std::optional<int> volume_of_scsi_disk(std::string_view device) {
  // SCSI_DISK0_MAJOR in include/uapi/linux/major.h, and SD_MINORS in drivers/scsi/sd.h.
  constexpr std::string_view kScsiDiskMajor = "8:";
  constexpr int kMinorsPerDisk = 16;
  if (!device.starts_with(kScsiDiskMajor)) return std::nullopt;
  const std::optional<int> minor = parse_number<int>(device.substr(kScsiDiskMajor.size()));
  return minor ? std::optional(*minor / kMinorsPerDisk) : std::nullopt;
}

}  // namespace

std::string link_volume_command(int volume, const std::string& device, const std::string& number) {
  return fmt::format(
      "number={3}\necho \"{2}=$number volume={0}\" >/sys/kernel/tracing/trace_marker\nln -sf {1} /dev/shared{0}\n",
      volume, device, kVolumeDeviceField, number.empty() ? "$(stat -L -c %Hr:%Lr " + device + ")" : number);
}

bool VolumeDevices::is_relevant(const Event& event) {
  return event.is(event_type::kPowerOn) ||
         (event.is(event_type::kTraceMarker) && event.fields.contains(kVolumeDeviceField));
}

VolumeDevices::VolumeDevices(const std::vector<Event>& timeline) {
  for (const Event& event : timeline) {
    if (!is_relevant(event)) continue;
    std::vector<Boot>& boots = boots_by_node_[event.node];
    if (event.is(event_type::kPowerOn)) {
      boots.push_back({event.at, {}});
    } else if (const auto volume = parse_number<int>(event.fields.value("volume", ""))) {
      if (boots.empty()) boots.push_back({TimePoint::min(), {}});
      boots.back().announcements.push_back({event.at, event.fields.value(kVolumeDeviceField, ""), *volume});
    }
  }
}

std::optional<int> VolumeDevices::volume_of(const Event& event, const std::string& device) const {
  const Boot* current = nullptr;
  if (const auto boots = boots_by_node_.find(event.node); boots != boots_by_node_.end())
    for (const Boot& boot : boots->second)
      if (boot.since <= event.at) current = &boot;
  if (current == nullptr || current->announcements.empty()) return volume_of_scsi_disk(device);
  // A console line can overtake the trace buffer, so the first announcement also covers earlier events.
  std::optional<int> volume;
  for (const Announcement& one : current->announcements)
    if (one.device == device && (!volume || one.at <= event.at)) volume = one.volume;
  return volume;
}

std::optional<int> VolumeDevices::volume_of_heartbeat(const Event& event) const {
  if (!event.is(event_type::kHeartbeat)) return std::nullopt;
  return volume_of(event, event.fields.value("dev", ""));
}

}  // namespace o2lab
