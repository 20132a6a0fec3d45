// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "../../dlm_recovery.h"
#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, SecondDeathInRecovery, Nightly(), ReproOnly(), Nodes(4),
    Guards(
        "recovery of a dead node's locks completes even if another node dies before it has sent its lock state")) {
  const std::string state = "/sys/kernel/debug/o2dlm/" + lab.o2cb().uuid() + "/dlm_state";
  lab.node(4).sh("flock /mnt/lock true");  // makes node 4 the master of this lock
  lab.node(1).sh("flock /mnt/lock true");
  lab.kill(lab.node(4));
  lab.wait_until("a recovery master to wait for node 3", lab.topology().dead_latest() + 60s, [&] {
    PredicateResult seen{false, ""};
    for (Node* node : lab.nodes({1, 2})) {
      const std::string requested = node->run(fmt::format("grep '3 - REQUESTED' {}", state)).out;
      seen.done = seen.done || !requested.empty();
      seen.last += node->name() + ": " + requested;
    }
    return seen;
  });
  lab.kill(lab.node(3));
  wait_locks_recovered(lab, lab.topology().dead_latest() + 40s);
  lab.node(2).sh("flock /mnt/lock true", 30s);
}

}  // namespace
}  // namespace o2lab
