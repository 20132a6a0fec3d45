// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "../../dlm_recovery.h"
#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, UnusedLockAfterRecovery, Nightly(), Nodes(3),
         Guards("a lock resource that becomes unused while its dead master is being recovered is purged")) {
  // The first node that requests a lock becomes its master. The other nodes keep a reference for a while
  // after unlocking.
  for (Node* node : lab.nodes()) node->sh("cd /mnt && for i in $(seq 20); do flock lock$i true; done");
  lab.kill(lab.node(1));
  wait_locks_recovered(lab, lab.topology().dead_latest() + 120s);
}

}  // namespace
}  // namespace o2lab
