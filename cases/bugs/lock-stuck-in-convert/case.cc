// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, LockStuckInConvert, Nightly(), Nodes(3),
         Guards("a lock conversion that is pending when its master dies is granted by the new master")) {
  // Node 1 requests the lock first and becomes its master. Node 3 then holds the lock, so that the conversion
  // of node 2 is queued.
  auto first = lab.lock(lab.node(1), "/mnt/lock");
  first->wait_granted(60s);
  auto held = lab.lock(lab.node(3), "/mnt/lock");
  first.reset();
  held->wait_granted(60s);
  const auto wanted = lab.lock(lab.node(2), "/mnt/lock");
  lab.wait_until("node 1 to queue the convert of node 2", 60s, [&] {
    // The fields of a LOCK line are version, queue (1 is converting), mode, requested mode and node
    // (dump_lock() in fs/ocfs2/dlm/dlmdebug.c).
    const std::string queued =
        lab.node(1).sh("grep -A 12 '^NAME:F' /sys/kernel/debug/o2dlm/" + lab.o2cb().uuid() +
                       "/locking_state | grep -c '^LOCK:[0-9]*,1,[0-9-]*,[0-9-]*,2,' || true");
    return PredicateResult{queued == "1\n", queued};
  });
  lab.kill(lab.node(1));
  lab.o2cb().wait_domain(lab.nodes({2, 3}), {2, 3}, Deadline::in(lab.topology().dead_latest() + 60s));
  lab.step("node 3 releases the lock");
  held.reset();
  wanted->wait_granted(lab.topology().dead_latest() + 60s);
}

}  // namespace
}  // namespace o2lab
