// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, DfWrongAfterReplay, OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
         Guards("df counts the files that both survivors create after the replay of a journal")) {
  // Postpone the periodic sync of the statfs counters, which would otherwise run between the steps.
  on_each(lab.nodes(), [](Node& node) {
    node.sh("cd /sys/fs/gfs2/*/ && echo 3600 >tune/statfs_quantum && echo 1 >statfs_sync");
  });
  lab.node(3).sh("touch /mnt/of-the-dead && sync -f /mnt");
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  const Event replay = lab.wait_event("a survivor to add the sums of node 3", before, recovery_latest(lab),
                                      line_of(0, "Updated master statfs"));
  wait_replayed(lab, 3, before, recovery_latest(lab));

  const auto create_and_count = [&](int node, int files) {
    return std::stol(lab.node(node).sh(fmt::format(
        "set -e; for i in $(seq {}); do : >/mnt/{}-$i; done; echo 1 >$(echo /sys/fs/gfs2/*)/statfs_sync\n"
        "echo $(($(stat -f -c '%c - %d' /mnt)))",
        files, node)));
  };
  constexpr int kFiles = 20;
  const int other = replay.node == 1 ? 2 : 1;
  const long used = create_and_count(other, 0);
  create_and_count(other, kFiles - 1);
  const long counted = create_and_count(replay.node, 1) - used;
  EXPECT_TRUE(counted == kFiles) << "df counts " << counted << " of the " << kFiles
                                 << " files made since the replay";
}

}  // namespace
}  // namespace o2lab
