// SPDX-License-Identifier: GPL-2.0-or-later
// The storage set-up "lvm": the disks form the shared volume group "lab", which lvmlockd locks through the
// DLM. Volume N is the logical volume lab/volumeN on disk N.
#include "storage/lvm.h"

#include <fmt/format.h>

#include "storage/storage.h"
#include "storage/volume_devices.h"

namespace o2lab {

namespace {

/// The start of the first extent. The label and the metadata of LVM precede it.
constexpr uint64_t kFirstExtentByte = 1 << 20;
/// Fixed minor numbers keep the device of a volume when a case activates the volumes in another order.
constexpr int kFirstMinor = 100;
constexpr const char* kActivateScript = "/run/activate-volumes";

/// The nodes run neither udev nor dmeventd.
constexpr const char* kLvmLocalConf = R"(global {
  use_lvmlockd = 1
}
devices {
  obtain_device_list_from_udev = 0
}
activation {
  udev_sync = 0
  udev_rules = 0
  monitoring = 0
}
)";

/// Returns a script that activates the logical volumes in shared mode. The host reads each volume at a fixed
/// offset of its disk, so the script verifies that offset. The links in /dev/mapper are those that udev would
/// create.
std::string activate_volumes_script(int volumes) {
  std::string script = "set -e\nvgchange -q --lockstart lab\nvgchange -q --activate sy lab\n";
  for (int volume = 0; volume < volumes; ++volume)
    script += fmt::format(R"sh(set -- $(dmsetup table lab-volume{0})
[ "$# $4 $5" = "5 $(stat -L -c %Hr:%Lr /dev/lun{0}) {1}" ] ||
  {{ echo "lab/volume{0} is not one segment at sector {1} of /dev/lun{0}: $*" >&2; exit 1; }}
ln -sf ../dm-{2} /dev/mapper/lab-volume{0}
)sh",
                          volume, kFirstExtentByte / 512, kFirstMinor + volume) +
              link_volume_command(volume, fmt::format("/dev/mapper/lab-volume{}", volume));
  return script;
}

std::string configure_lvm_script() {
  return fmt::format("set -e\nmkdir -p /etc/lvm /run/lvm\ncat >/etc/lvm/lvmlocal.conf <<'END'\n{}END\n",
                     kLvmLocalConf);
}

std::vector<StorageStep> lvm_steps(int volumes, uint64_t volume_bytes) {
  return {
      {.name = "start lvmlockd",
       .script = fmt::format("{}cat >{} <<'END'\n{}END\nlvmlockd --gl-type dlm\n", configure_lvm_script(),
                             kActivateScript, activate_volumes_script(volumes))},
      {.name = "create the volume group",
       .script = create_logical_volumes_script(volumes, volume_bytes),
       .writes_disks = true},
      // Without quorum, joining a lockspace would block until more nodes have booted. Such a node activates
      // the volumes when it mounts one.
      {.name = "activate the logical volumes",
       .script = fmt::format("if dlm_tool status | grep -q ' quorate 1 '; then sh {}; fi", kActivateScript)}};
}

}  // namespace

std::string create_logical_volumes_script(int volumes, uint64_t volume_bytes) {
  std::string disks, create;
  for (int volume = 0; volume < volumes; ++volume) {
    disks += fmt::format(" /dev/lun{}", volume);
    // With contiguous allocation, lvextend fails instead of adding a segment that the host would not find.
    create += fmt::format(
        "lvcreate -q --yes --activate n --zero n --alloc contiguous --persistent y --minor {2} --size {0}m --name volume{1} lab /dev/lun{1}\n",
        volume_bytes >> 20, volume, kFirstMinor + volume);
  }
  return fmt::format("set -e\nvgcreate -q --shared --physicalextentsize 1m --dataalignment {}k lab{}\n{}",
                     kFirstExtentByte >> 10, disks, create);
}

std::string prepare_managed_lvm_script(int volumes) {
  std::string script =
      configure_lvm_script() + "major=$(awk '$2 == \"device-mapper\" { print $1 }' /proc/devices)\n";
  for (int volume = 0; volume < volumes; ++volume)
    script += link_volume_command(volume, fmt::format("/dev/dm-{}", kFirstMinor + volume),
                                  fmt::format("$major:{}", kFirstMinor + volume));
  return script;
}

StorageRow lvm_storage() {
  return {.name = "lvm",
          .mapped = true,
          .volume_offset = kFirstExtentByte,
          .spare_volumes = 1,
          .stack = "dlm",
          .managed_stack = "controld",
          .modules = {"dm_mod"},
          .packages = {"lvm2", "lvm2-lockd"},
          .steps = lvm_steps,
          .before_mount = fmt::format("[ -e /dev/shared0 ] || sh {}", kActivateScript)};
}

}  // namespace o2lab
