// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which the power fails for all nodes and for the shared disk. The disk loses the writes that were
// not flushed.
#include <gtest/gtest.h>

#include "power_case.h"
#include "same_data.h"

namespace o2lab {
namespace power_cases {

LAB_CASE(
    Power, AcknowledgedWritesOutliveItsLoss, AnyShape(),
    Guards(
        "after a power failure of all nodes and the disk, the first node that mounts replays all journals, and every synced write is present")) {
  remount_with_write_barriers(lab);
  const auto writers = write_on_each(lab, 20);
  const UnsyncedWork unsynced(lab);
  lab.step("the power fails");
  lab.cut_power();
  power_on(lab, {&lab.node(1)});
  for (const auto& [node, writer] : writers) lab.check_appended(lab.node(1), *writer);
  power_on(lab, lab.nodes({2, 3}));
  expect_writable(lab);
}

LAB_CASE(Power, SyncedOverwriteOutlivesItsLoss, AnyShape("reversed"), OnStack("o2cb"), Nodes(2),
         Guards("fdatasync flushes the disk also when the journal has nothing to commit")) {
  remount_with_write_barriers(lab);
  // The volume must be otherwise idle, because a later journal commit of any node would also flush the disk.
  lab.node(1).sh(
      "xfs_io -fd -c 'pwrite -S 0x61 0 8k' -c syncfs -c 'pwrite -S 0x62 0 4k' -c fdatasync /mnt/f");
  lab.cut_power();
  power_on(lab, {&lab.node(2)});
  expect_same_data(lab, lab.node(2).sh("o2work runs /mnt/f"), "4096*62\n4096*61\n", "the overwritten file");
}

LAB_CASE(
    Power, FlushOfAnyNodeCoversTheWritesOfAll, Nodes(2), Until(Ready::booted),
    Guards(
        "a write of one node survives a power failure once another node has flushed the disk, and a write that no node has flushed is lost")) {
  const auto write = [&](int mib, const std::string& text) {
    lab.node(1).sh(fmt::format("printf '%-4096s' {} | dd of=/dev/shared0 bs=4096 seek={} oflag=direct", text,
                               mib * 256));
  };
  write(64, "flushed");
  lab.node(2).sh("sync /dev/shared0");
  write(65, "forgotten");
  EXPECT_EQ(lab.cut_power().lost, 1U);
  lab.cluster().boot({&lab.node(2)});
  const auto read = [&](int mib) {
    return lab.node(2).sh(
        fmt::format("dd if=/dev/shared0 bs=4096 skip={} count=1 | tr -d ' \\0'", mib * 256));
  };
  EXPECT_EQ(read(64), "flushed");
  EXPECT_EQ(read(65), "");
}

}  // namespace power_cases
}  // namespace o2lab
