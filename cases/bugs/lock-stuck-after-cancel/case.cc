// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, LockStuckAfterCancel, OnStack("dlm"), OnFileSystem("ocfs2"), Nightly(),
         Guards("a node gives up a lock that was granted to it while it cancelled its request")) {
  lab.node(3).sh("touch /mnt/file");  // the first to ask masters the lock
  // By a descriptor: a path would make it ask for a read lock first.
  const auto master = lab.node(3).start("exec 9>>/mnt/file && read go && touch - >&9");
  on_each(lab.nodes({1, 2}), [](Node& node) { node.sh("stat /mnt/file"); });
  const Undo far = lab.degrade_both_ways({1}, {3}, {.delay = 2s, .match = LinkPolicy::Match::tcp_port});
  const Undo near = lab.degrade_both_ways({2}, {3}, {.delay = 1s, .match = LinkPolicy::Match::tcp_port});
  // The conversion of node 1 waits at the master from 2 s to 4 s, for node 2 to give up its read lock. A
  // request of node 3 in that time makes node 1 cancel it, and the grant crosses that message.
  const auto first = lab.node(1).start("chmod 600 /mnt/file");
  lab.let_pass("the conversion of node 1 is on its way", 3200ms);
  master->write("\n");
  first->wait(Deadline::in(30s)).check();
  master->wait(Deadline::in(30s)).check();
}

}  // namespace
}  // namespace o2lab
