// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, DeadNodeKeepsLock, Nightly(), ReproOnly(), UserMode(), FromPart("10"),
    Guards(
        "the lock of a node is freed if the node dies after it has sent the lock's state to the recovery master")) {
  const auto master =
      lab.node(3).start("exec 9>/mnt/lock; flock 9; flock -u 9; touch /run/master; sleep infinity");
  lab.wait_until("node 3 to master the lock", 30s, [&] {
    return PredicateResult{lab.node(3).run("test -e /run/master").ok(), "not yet"};
  });
  const auto held = lab.lock(lab.node(2), "/mnt/lock");
  held->wait_granted(30s);
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  // Only node 1 removes the membership link of the dead node, so that node 1 becomes the DLM recovery master.
  lab.region(lab.node(1), lab.o2cb().uuid()).unlink(3);
  lab.wait_event("the lock of node 2 to reach node 1", before, 30s, line_of(1, "The worker is late"));
  lab.kill(lab.node(2));
  remove_links_of(lab, 2);
  for (const int dead : {2, 3}) wait_replayed(lab, dead, before, 60s);
  lab.lock(lab.node(1), "/mnt/lock")->wait_granted(20s);
}

}  // namespace
}  // namespace o2lab
