// SPDX-License-Identifier: GPL-2.0-or-later
#include "cases/dlm_case.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, LockStuckAfterCancel, OnStack("dlm"), OnFileSystem("ocfs2"), Nightly(),
    Guards("nodes that read and write one file in turns, and so cancel conversions of its lock, all go on")) {
  lab.node(3).sh("head -c 8192 /dev/zero >/mnt/file");  // the first to ask masters the lock
  // The grant of a conversion must cross the message by which node 1 cancels it.
  const Undo slow = lab.degrade_both_ways({1}, {2, 3}, {.delay = 50ms, .match = LinkPolicy::Match::tcp_port});
  on_each(lab.nodes(), [](Node& node) {
    node.sh("exec bash -c 'while ((SECONDS < 15)); do [ -s /mnt/file ] && echo >>/mnt/file || exit; done'",
            45s);
  });
}

}  // namespace
}  // namespace o2lab
