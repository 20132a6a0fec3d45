// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that check which volumes the cluster stack "dlm" mounts, and how a volume is moved to another cluster
// stack.
#include "dlm_case.h"
#include "same_data.h"

namespace o2lab {
namespace dlm_volumes_cases {

void umount_everywhere(Lab& lab) {
  on_each(lab.nodes(), [&](Node& node) { lab.stack().umount(node); });
}

LAB_CASE(
    Dlm, VolumeOfAnotherClusterIsRefused, OnStack("dlm"), Nightly(),
    Guards(
        "a volume that carries the name of another cluster is not mounted, and the kernel logs both names")) {
  umount_everywhere(lab);
  Node& node = lab.node(1);
  const bool gfs2 = lab.topology().file_system == "gfs2";
  // mkfs.ocfs2 accepts only the name of the running cluster, so dd overwrites ci_cluster in the superblock.
  node.sh(
      gfs2
          ? "tunegfs2 -o locktable=other:volume0 /dev/shared0"
          : "printf other | dd of=/dev/shared0 bs=1 seek=$((2 * 4096 + 192 + 168)) conv=notrunc,fsync status=none");
  const size_t before = lab.events().position();
  EXPECT_FALSE(node.run(lab.stack().mount_script(0), 60s).ok()) << "it is mounted";
  lab.wait_event("the kernel to name both clusters", before, 10s,
                 line_of(1, "'lab' does not match the application cluster name 'other'"));
}

/// Writes the cluster stack that node 1 currently runs into the superblock.
void write_cluster_stack_to_superblock(Lab& lab) {
  lab.node(1).sh("echo y | tunefs.ocfs2 --update-cluster-stack /dev/shared0", 120s);
}

/// Makes every node append a line to one file, and adds these lines to `lines`. Every node must then read
/// `lines` from the file.
void append_and_verify_on_each_node(Lab& lab, const std::string& stack, std::string& lines) {
  for (Node* node : lab.nodes()) {
    EXPECT_NE(node->sh("grep ' /mnt ' /proc/mounts; cat /sys/fs/ocfs2/cluster_stack").find(stack),
              std::string::npos);
    node->sh(fmt::format("echo {} on {} >>/mnt/lines", node->name(), stack));
    lines += fmt::format("{} on {}\n", node->name(), stack);
  }
  for (Node* node : lab.nodes())
    expect_same_data(lab, node->sh("cat /mnt/lines"), lines, "the file on " + node->name());
}

LAB_CASE(
    Dlm, VolumeMovesToUserModeAndBack, OnStack("dlm"), OnFileSystem("ocfs2"), FromPart("10"), Nightly(),
    Guards(
        "a volume keeps its data when it moves from pcmk to o2cb in user mode and back, and cannot be mounted with a stack that its superblock does not name")) {
  std::string lines;
  append_and_verify_on_each_node(lab, "pcmk", lines);
  umount_everywhere(lab);
  const std::string uuid = lab.node(1).sh("tunefs.ocfs2 -Q %U /dev/shared0");
  Topology user_mode = lab.topology();
  user_mode.heartbeat_mode = HeartbeatMode::user;

  lab.step("move the volume to o2cb");
  on_each(lab.nodes(), [&](Node& node) {
    node.sh(o2cb_script::configure(user_mode, 3, node.number()) +
                o2cb_script::make_region(user_mode, uuid, 3, node.number()),
            60s);
  });
  write_cluster_stack_to_superblock(lab);
  for (Node* node : lab.nodes()) lab.stack().mount(*node);
  append_and_verify_on_each_node(lab, "o2cb", lines);
  umount_everywhere(lab);

  lab.step("move the volume back to pcmk");
  on_each(lab.nodes(), [&](Node& node) {
    node.sh(o2cb_script::remove_region(user_mode, uuid, node.number()) +
            "echo pcmk >/sys/fs/ocfs2/cluster_stack");
  });
  EXPECT_FALSE(lab.node(2).run(lab.stack().mount_script(0), 60s).ok())
      << "a volume of o2cb is mounted on pcmk";
  lab.node(2).sh("echo pcmk >/sys/fs/ocfs2/cluster_stack");
  write_cluster_stack_to_superblock(lab);
  for (Node* node : lab.nodes()) lab.stack().mount(*node);
  append_and_verify_on_each_node(lab, "pcmk", lines);
}

}  // namespace dlm_volumes_cases
}  // namespace o2lab
