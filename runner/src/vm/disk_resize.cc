// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/disk_resize.h"

#include "base/error.h"
#include "base/nbd_disk.h"

namespace o2lab {

namespace {

/// Returns the name of the block node that the SCSI unit is attached to. For a growable disk, that is a node
/// of the driver "raw" above the NBD client.
std::string block_node_of_unit(const QmpMonitor& monitor, size_t unit) {
  const std::string alias = scsi_device_id(unit);
  for (const nlohmann::json& device : monitor.execute("query-block"))
    if (device.value("qdev", "") == alias) return device.at("inserted").at("node-name");
  fail(ErrorKind::infra, "{}: QEMU has no disk {}", monitor.who(), alias);
}

}  // namespace

// An NBD client learns the size of its export only when it connects. So QEMU opens a second connection and
// moves the disk to it. The first connection stays open and idle, because libvirt knows its node by name.
void resize_nbd_disk(const QmpMonitor& monitor, size_t unit, const Disk& disk) {
  const std::string top = block_node_of_unit(monitor, unit);
  const std::string client = fmt::format("o2lab-{}-{}m", unit, disk.growable_bytes >> 20);
  const nlohmann::json cache{{"direct", true}, {"no-flush", false}};
  monitor.execute("blockdev-add", {{"driver", "nbd"},
                                   {"node-name", client},
                                   {"server", {{"type", "unix"}, {"path", disk.path.native()}}},
                                   {"export", disk.export_name},
                                   {"cache", cache}});
  const nlohmann::json options{{"driver", "raw"}, {"node-name", top}, {"file", client}, {"cache", cache}};
  monitor.execute("blockdev-reopen", {{"options", nlohmann::json::array({options})}});
  // The size is already right. The command makes the SCSI disk report CAPACITY DATA HAS CHANGED.
  monitor.execute("block_resize", {{"node-name", top}, {"size", disk.growable_bytes}});
}

}  // namespace o2lab
