// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for a node that has mounted the volume read-only while it or another node dies.
#include <gtest/gtest.h>

#include "comes_back.h"
#include "same_data.h"

namespace o2lab {
namespace read_only_recovery_cases {

void expect_read_only(Node& node) {
  EXPECT_NE(node.run("touch /mnt/refused").err.find("Read-only file system"), std::string::npos)
      << node.name() << " can write";
}

/// Kills `writer` when its last changes are only in its journal. `reader` has cached the earlier state, and
/// waits for the files during the outage.
void read_across_death(Lab& lab, int reader, int writer) {
  const std::string list = "cd /mnt/dir && echo * && cat changed && cat moved new 2>/dev/null | wc -c";
  lab.node(writer).sh("mkdir /mnt/dir && cd /mnt/dir && echo old >changed && seq 2000 >kept && : >removed");
  expect_same_data(lab, lab.node(reader).sh(list), "changed kept removed\nold\n0\n", "the first listing");
  lab.node(writer).sh(
      "cd /mnt/dir && echo new >changed && mv kept moved && rm removed && seq 9 >new && sync");
  const size_t before = lab.events().position();
  lab.kill(lab.node(writer));
  const Duration limit = recovery_latest(lab) + 30s;
  expect_same_data(lab, lab.node(reader).sh(list, limit), "changed moved new\nnew\n8911\n",
                   "the listing after the death");
  wait_replayed(lab, writer, before, limit);
  expect_read_only(lab.node(reader));
}

/// Kills `reader` while it holds read locks that `writer` needs.
void write_across_death(Lab& lab, int reader, int writer) {
  lab.node(reader).sh("cat /mnt/dir/*");
  lab.kill(lab.node(reader));
  lab.node(writer).sh("cd /mnt/dir && echo last >changed && rm moved", recovery_latest(lab) + 30s);
}

LAB_CASE(
    ReadOnlyRecovery, OnlySurvivorReplaysTheJournal, AnyShape("from-zero"), OnFileSystem("ocfs2"), Nodes(2),
    ReadOnlyOn(1),
    Guards(
        "a read-only node replays the journal of the only writer and sees its changes, and is itself recovered when it dies")) {
  read_across_death(lab, 1, 2);
  restart_and_mount(lab, 2);
  write_across_death(lab, 1, 2);
}

LAB_CASE(
    ReadOnlyRecovery, ReaderBesideWritersSeesTheReplay, AnyShape("reversed"), Nightly(), OnStack("dlm"),
    OnFileSystem("gfs2"), ReadOnlyOn(2),
    Guards(
        "a read-only node that waits for the files of a dead writer sees them replayed, and can mount again after its own death")) {
  read_across_death(lab, 2, 3);
  restart_and_mount(lab, 3);
  write_across_death(lab, 2, 3);
  restart_and_mount(lab, 2);
  expect_read_only(lab.node(2));
  expect_same_data(lab, lab.node(2).sh("cat /mnt/dir/changed"), "last\n", "the file after the second mount");
}

}  // namespace read_only_recovery_cases
}  // namespace o2lab
