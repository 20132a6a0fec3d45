// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, DerefAfterMigration, Nightly(), Nodes(3),
    Guards(
        "two nodes can unmount at once even if one drops a lock resource that the other has just migrated")) {
  // The first node that requests the lock becomes its master. The other nodes keep a reference for a while
  // after unlocking.
  for (Node* node : lab.nodes()) node->sh("flock /mnt/lock true");
  const auto second = lab.node(2).start("umount -i /mnt");
  lab.wait_until("node 1 to see that node 2 is leaving", 30s, [&] {
    const NodeSet leaving = lab.o2cb().domain_map(lab.node(1), "Exit Domain Map");
    return PredicateResult{leaving.count(2) != 0, text_of(leaving)};
  });
  lab.o2cb().umount(lab.node(1));
  second->wait(Deadline::in(60s)).check();
  expect_writable(lab, lab.nodes({3}));
  for (Node* node : lab.nodes({1, 2})) lab.o2cb().mount(*node);
}

}  // namespace
}  // namespace o2lab
