// SPDX-License-Identifier: GPL-2.0-or-later
#include "uevents.h"

#include "../check.h"

int main(void) {
  CHECK(classify_uevent("add@/devices/pci0000:00/0000:00:05.0/virtio4/host0/target0:0:0/0:0:0:0/block/sda") ==
        UEVENT_DISK);
  CHECK(classify_uevent("remove@/devices/pci0000:00/virtio4/host0/target0:0:0/0:0:0:0/block/sda") == 0);
  CHECK(classify_uevent("add@/devices/pci0000:00/0000:00:05.0/virtio4/host0/scsi_host/host0") ==
        UEVENT_SCSI_HOST);
  CHECK(classify_uevent("add@/devices/virtual/block/loop0") == 0);
  CHECK(classify_uevent("offline@/fs/gfs2/lab:volume0") == UEVENT_GFS2_OFFLINE);
  CHECK(classify_uevent("online@/fs/gfs2/lab:volume0") == 0);
  CHECK(classify_uevent("offline@/kernel/dlm/volume0") == 0);
  CHECK(classify_uevent("add@/devices/virtual/misc/dlm-control") == UEVENT_MISC_DEVICE);
  CHECK(classify_uevent("remove@/devices/virtual/misc/dlm_space") == UEVENT_MISC_DEVICE);
  CHECK(classify_uevent("") == 0);
  return RESULT();
}
