// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/volume_disks.h"

#include "base/error.h"
#include "base/text/valid_text.h"

namespace o2lab {

std::vector<Disk> scsi_devices_of_volume(const Topology& topology, int volume, const fs::path& socket) {
  const StorageRow& storage = storage_of(topology);
  std::vector<Disk> devices;
  for (int path = 1; path <= storage.paths; ++path) {
    Disk device{Disk::Kind::nbd, socket, storage.serial(volume, path)};
    device.sector_bytes = storage.sector_bytes;
    if (storage.can_grow) device.growable_bytes = storage.disk_bytes(topology.disk_size);
    if (storage.paths > 1) {
      device.export_name = std::to_string(path);
      device.wwn = disk_wwn(volume);
    }
    devices.push_back(std::move(device));
  }
  return devices;
}

void attach_volumes(const ClusterPlan& plan, Node& node, WaitHub& hub) {
  constexpr Duration kAttachTimeout = 180s;
  const StorageRow& storage = storage_of(plan.topology);
  if (storage.boot_scripts == nullptr) return;
  const StorageBootScripts scripts = storage.boot_scripts(plan.volumes);
  node.sh(scripts.start, kAttachTimeout);
  hub.wait(
      fmt::format("the {} devices of {}", storage.name, node.name()), Deadline::in(kAttachTimeout),
      [&] {
        const CommandResult result = node.run(scripts.attach, kAttachTimeout);
        return PredicateResult{result.ok(), to_truncated_line(result.err)};
      },
      1s, WaitHub::Ask::polled);
}

void Cluster::grow_disk(int volume, uint64_t bytes) {
  const StorageRow& storage = storage_of(plan_.topology);
  if (!storage.can_grow)
    fail(ErrorKind::input, "the disks of the storage set-up \"{}\" cannot grow: use \"growing\"",
         storage.name);
  SharedDisk& shared = disk(volume);
  constexpr uint64_t kMebibyte = 1 << 20;
  if (bytes <= shared.size() || bytes > kMaxDiskBytes || bytes % kMebibyte != 0)
    fail(ErrorKind::input,
         "shared{} cannot grow to {} bytes: use a whole number of MiB above {} MiB, up to 16 TiB", volume,
         bytes, shared.size() / kMebibyte);
  // QEMU waits for the requests in flight before it resizes a disk.
  for (const Node* node : running_nodes())
    if (path(node->number(), volume).faulty())
      fail(ErrorKind::input, "shared{} cannot grow while {} has a disk fault: end the fault first", volume,
           node->name());
  for (const Node* node : running_nodes())
    if (node->frozen())
      fail(ErrorKind::input,
           "shared{} cannot grow while {} is paused with --clock-jumps: end the fault first", volume,
           node->name());
  shared.grow(bytes);
  services_.events->add(0, event_type::kDiskGrown,
                        {{"disk", fmt::format("shared{}", volume)}, {"bytes", bytes}});
  on_each(nodes(), [&](Node& node) {
    for (int number = 1; number <= storage.paths; ++number)
      node.grow_disk(storage.serial(volume, number), bytes);
  });
}

}  // namespace o2lab
