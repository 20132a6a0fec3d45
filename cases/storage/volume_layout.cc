// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for volumes on LVM, on a disk that grows, and on a disk with 4096-byte sectors.
#include "caseapi/lab.h"

namespace o2lab {
namespace volume_layout_cases {

void wait_device_size(Lab& lab, Node& node, uint64_t bytes) {
  lab.wait_until(fmt::format("/dev/shared0 of {} to have {} bytes", node.name(), bytes), 60s, [&] {
    const std::string size = node.sh("blockdev --getsize64 /dev/shared0");
    return PredicateResult{size == fmt::format("{}\n", bytes), size};
  });
}

/// Doubles the device of the volume with `grow_device`, and then the file system, while both nodes write.
/// Each node then allocates so much that the two files would not fit on the original volume.
void grow_volume_in_use(Lab& lab, const std::function<void(uint64_t)>& grow_device) {
  const uint64_t old_size = lab.topology().disk_size;
  const auto writers = write_on_each(lab, 5);
  lab.step("grow the device");
  grow_device(2 * old_size);
  for (Node* node : lab.nodes()) wait_device_size(lab, *node, 2 * old_size);
  lab.step("grow the file system");
  lab.node(1).sh(lab.topology().file_system == "gfs2" ? "gfs2_grow /mnt" : "tunefs.ocfs2 -S /dev/shared0",
                 120s);
  for (Node* node : lab.nodes())
    node->sh(fmt::format("fallocate -l {0} /mnt/{1} && echo {1} >>/mnt/{1}", old_size / 8 * 5, node->name()),
             120s);
  for (Node* node : lab.nodes()) {
    const std::string other = lab.node(3 - node->number()).name();
    EXPECT_EQ(node->sh("tail -c 6 /mnt/" + other), other + "\n");
  }
  // The audits would read all of these files on each node.
  lab.node(1).sh("rm /mnt/node1 /mnt/node2", 120s);
  for (const auto& [number, writer] : writers) {
    writer->wait_for(5, 60s);
    writer->stop();
    lab.check_appended(lab.node(3 - number), *writer);
  }
}

LAB_CASE(
    Lvm, VolumeGrowsWhileNodesWrite, OnStorage("lvm"), Nodes(2), Nightly(),
    Guards(
        "a logical volume and its file system grow while they are in use, and all nodes can use the new space")) {
  grow_volume_in_use(lab, [&](uint64_t bytes) {
    // lvextend needs an exclusive lock on the logical volume unless it is told to skip that lock.
    lab.node(1).sh(fmt::format("lvextend --lockopt skiplv --size {}b lab/volume0", bytes), 120s);
    lab.node(2).sh("lvchange --refresh lab/volume0", 120s);
  });
}

LAB_CASE(
    Lvm, ExclusiveActivationWaitsForTheOtherNode, OnStorage("lvm"), Nodes(2), Until(Ready::configured),
    Nightly(),
    Guards(
        "lvmlockd refuses exclusive use of a logical volume while another node has it active, and grants it after that node was fenced")) {
  Node& node = lab.node(1);
  node.sh("lvchange --activate n lab/volume0", 60s);
  const CommandResult refused = node.run("lvchange --activate ey lab/volume0", 60s);
  EXPECT_FALSE(refused.ok());
  EXPECT_NE(refused.err.find("locked by other host"), std::string::npos) << refused.err;
  lab.kill(lab.node(2));
  // The request blocks until the lockspace has been recovered.
  lab.wait_until("node 1 to get the exclusive lock", recovery_latest(lab) + 60s, [&] {
    const CommandResult result = node.run("lvchange --activate ey lab/volume0", recovery_latest(lab) + 60s);
    return PredicateResult{result.ok(), result.err};
  });
}

LAB_CASE(
    Storage, DiskGrowsWhileNodesWrite, OnStorage("growing"), Nodes(2), Nightly(),
    Guards(
        "a disk and its file system grow while they are in use, and a node that boots afterwards mounts the larger volume")) {
  grow_volume_in_use(lab, [&](uint64_t bytes) { lab.grow_disk(bytes); });
  lab.step("restart node 2");
  lab.reset(lab.node(2));
  wait_device_size(lab, lab.node(2), 2 * lab.topology().disk_size);
  lab.stack().mount(lab.node(2));
  expect_writable(lab);
}

LAB_CASE(Storage, HeartbeatUsesWhole4kSectors, OnStorage("4k"), OnStack("o2cb"), Nodes(2), Nightly(),
         Guards("on a disk with 4096-byte sectors, each node heartbeats in a sector of its own")) {
  for (Node* node : lab.nodes()) {
    EXPECT_EQ(node->sh("blockdev --getss --getpbsz /dev/shared0"), "4096\n4096\n");
    lab.wait_heartbeat_write(*node);
    const std::vector<HeartbeatWrite> writes = lab.heartbeat_writes_of(*node);
    ASSERT_FALSE(writes.empty()) << "the disk log has no heartbeat data of " << node->name();
    EXPECT_TRUE(writes.back().checksum_ok);
    EXPECT_EQ(writes.back().block.slot, node->number());
  }
  EXPECT_EQ(lab.heartbeat_region().block_bytes, 4096U);
}

}  // namespace volume_layout_cases
}  // namespace o2lab
