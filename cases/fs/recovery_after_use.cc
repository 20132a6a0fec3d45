// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which a recovery depends on what the cluster has done before the death: nodes have left, a block
// has moved between journals, or many locks have accumulated.
#include <gtest/gtest.h>

#include "comes_back.h"
#include "replay_work.h"
#include "same_data.h"

namespace o2lab {
namespace recovery_after_use_cases {

void kill_and_wait_for_replay(Lab& lab, int victim) {
  const size_t before = lab.events().position();
  lab.step(fmt::format("kill node {}", victim));
  lab.kill(lab.node(victim));
  wait_replayed(lab, victim, before, recovery_latest(lab) + 30s);
}

LAB_CASE(
    FileRecovery, FirstMountRecoversSlotsBehindAFreeOne, AnyShape(), OnStack("o2cb"), Nodes(5),
    Until(Ready::heartbeat), Nightly(),
    Guards(
        "after a power cut, the first node that mounts replays three other journals, although a free slot precedes them")) {
  for (Node* node : lab.nodes()) lab.stack().mount(*node);
  lab.stack().umount(lab.node(2));
  const std::vector<Node*> writers = lab.nodes({1, 3, 4, 5});
  for (Node* node : writers) node->sh("mkdir /mnt/$(hostname) && cd /mnt/$(hostname) && touch old");
  // Each node writes only in its own directory, so that no other makes it empty its journal.
  for (Node* node : writers) node->sh("cd /mnt/$(hostname) && hostname >new && sync new");
  lab.step("cut the power of all nodes");
  const size_t before = lab.events().position();
  lab.kill(lab.nodes());
  restart_and_mount(lab, 1);
  expect_same_data(lab, lab.node(1).run("cat /mnt/*/new", 120s).out, "node1\nnode3\nnode4\nnode5\n",
                   "the synced files");
  for (const int dead : {3, 4, 5}) wait_replayed(lab, dead, before, 60s, 1);
}

LAB_CASE(
    Gfs2, ReplayKeepsLaterChangesOfASurvivor, AnyShape(), OnStack("dlm"), OnFileSystem("gfs2"), Nightly(),
    Guards(
        "a replay does not undo the change of a survivor to an inode that the dead node had journaled twice")) {
  Node& victim = lab.node(3);
  // Only metadata changes, because the writeback of any data makes GFS2 empty its journal.
  const std::string commit = "touch /mnt/commit && sync /mnt/commit";
  victim.sh("cd /mnt && touch anchor commit shared && sync");
  // This change keeps the tail of the log before all later ones.
  victim.sh("chmod 600 /mnt/anchor && " + commit);
  for (const int round : {1, 2}) {
    victim.sh(fmt::format("chmod 60{} /mnt/shared", round));
    lab.node(1).sh(fmt::format("chmod 66{} /mnt/shared", round));
  }
  lab.node(2).sh("stat /mnt/shared");  // node 1 writes its change in place
  victim.sh(commit);
  const size_t before = lab.events().position();
  kill_and_wait_for_replay(lab, 3);
  lab.wait_event("the counts of the replay", before, 30s, line_of(0, " revoke tags"));
  EXPECT_GT(count_replayed_gfs2_blocks(lab), 0) << "the tail of the log had passed the changes";
  lab.step("read the inode from the disk");
  for (Node* node : lab.survivors()) lab.stack().umount(*node);
  lab.stack().mount(lab.node(2));
  expect_same_data(lab, lab.node(2).sh("stat -c %a /mnt/anchor /mnt/shared"), "600\n662\n",
                   "the permissions");
}

LAB_CASE(
    FileRecovery, SurvivorKeepsTheLocksOfHundredsOfFiles, AnyShape(), OnStack("dlm"), Nightly(),
    Guards(
        "after a death, the locks that a survivor masters still exclude the other, also if their names fill many messages")) {
  constexpr int kFiles = 800;
  const std::string count_modes = "cd /mnt/many && stat -c %a * | sort | uniq -c | xargs";
  lab.node(2).sh(fmt::format("mkdir /mnt/many && cd /mnt/many && seq {} | xargs touch && sync", kFiles),
                 300s);
  kill_and_wait_for_replay(lab, 3);
  // No node joins in between, because that would rebuild the directory of fs/dlm once more.
  lab.step("node 1 changes each file");
  lab.node(1).sh("chmod 600 /mnt/many/*", 300s);
  expect_same_data(lab, lab.node(2).sh(count_modes, 300s), fmt::format("{} 600\n", kFiles),
                   "the permissions on node 2");
}

}  // namespace recovery_after_use_cases
}  // namespace o2lab
