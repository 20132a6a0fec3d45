// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that check that a node has the devices and directories that udev and the services of a Debian server
// would provide (images/README.md).
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace node_setup_cases {

LAB_CASE(
    NodeSetup, DevicesAndDirectoriesOfAServerExist, Nodes(1), Until(Ready::booted),
    Guards(
        "a node that has just booted has eight loop devices, /run/lock, and the devices of the DLM in /dev/misc once its module is loaded")) {
  Node& node = lab.node(1);
  node.sh("set -e; for n in 0 1 2 3 4 5 6 7; do test -b /dev/loop$n; done");
  EXPECT_EQ(
      node.sh(
          "truncate -s 1M /tmp/image && losetup /dev/loop7 /tmp/image && blockdev --getsize64 /dev/loop7 && losetup -d /dev/loop7"),
      "1048576\n");
  EXPECT_EQ(node.sh("stat -L -c %a /var/lock /run/shm && realpath /var/lock"), "1777\n1777\n/run/lock\n");
  node.sh("modprobe dlm");
  lab.wait_until("the devices of the DLM in /dev/misc", 30s, [&] {
    const CommandResult modes = node.run("cd /dev/misc && stat -L -c %a dlm-control dlm-monitor dlm_plock");
    return PredicateResult{modes.out == "666\n666\n660\n", modes.out + modes.err};
  });
  node.sh("modprobe -r dlm");
}

LAB_CASE(
    NodeSetup, FsckAndTunefsWorkWithoutPreparation, OnStack("o2cb"), Nodes(1), Until(Ready::o2cb),
    Guards(
        "fsck.ocfs2 and tunefs.ocfs2 lock and change a volume on a node, and mount finds it by its new label and by its UUID")) {
  Node& node = lab.node(1);
  node.sh("fsck.ocfs2 -fy /dev/shared0", 120s);
  node.sh("tunefs.ocfs2 -L renamed /dev/shared0", 120s);
  node.sh("mount -L renamed /mnt && umount /mnt", 120s);
  node.sh("mount UUID=$(blkid -s UUID -o value /dev/shared0) /mnt", 120s);
}

LAB_CASE(
    NodeSetup, DlmfsOfTheLabDoesNotPreventUnloading, OnStack("o2cb"), Nodes(1), Until(Ready::o2cb), Nightly(),
    Guards(
        "a case can mount dlmfs itself and unload the modules of OCFS2, with modprobe or rmmod, although the lab has mounted dlmfs")) {
  Node& node = lab.node(1);
  const std::string remove_cluster =
      fmt::format("rmdir {0}/node/node1 {0} && ", o2cb_script::cluster_dir(lab.topology()));
  const std::string mount = "modprobe ocfs2_dlmfs && mkdir -p /dlm && mount -t ocfs2_dlmfs none /dlm";
  const std::string loaded = "sed -n 's/^\\(ocfs2[^ ]*\\) .*/\\1/p' /proc/modules";
  const auto configure_again = [&] {
    lab.o2cb().unconfigure({&node});
    lab.o2cb().configure({&node});
    node.sh("grep -q ' /dlm ocfs2_dlmfs ' /proc/mounts");
  };
  for (const std::string unload : {"modprobe -r", "rmmod"}) {
    lab.step(unload + " of dlmfs");
    configure_again();
    node.sh(mount);
    EXPECT_FALSE(node.run(unload + " ocfs2_dlmfs").ok()) << "the mount of the case was removed";
    node.sh(fmt::format("umount /dlm && {} ocfs2_dlmfs", unload));
    EXPECT_EQ(node.sh(loaded).find("dlmfs"), std::string::npos);

    lab.step(unload + " of the other modules");
    configure_again();
    node.sh(remove_cluster + unload + " ocfs2_stack_o2cb ocfs2 ocfs2_dlm ocfs2_nodemanager ocfs2_stackglue");
    EXPECT_EQ(node.sh(loaded), "");
  }
  configure_again();
}

}  // namespace node_setup_cases
}  // namespace o2lab
