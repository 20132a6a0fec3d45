// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(Bug, UmountWaitsForDeadTarget, Nightly(), Nodes(2),
         Guards("an umount completes even if the node to which it migrates its lock resources dies")) {
  lab.node(1).sh("mkdir /mnt/d && cd /mnt/d && touch $(seq 1 50) && sync");
  lab.node(2).sh("ls -l /mnt/d");  // Node 2 now has references to the locks, so it can become their master.
  const std::string mles = "/sys/kernel/debug/o2dlm/" + lab.o2cb().uuid() + "/mle_state";
  const auto leaving = lab.node(1).start("umount -i /mnt");
  lab.wait_until("node 1 to migrate a lock resource", 60s, [&] {
    const CommandResult state = lab.node(1).run("grep MIG " + mles);
    return PredicateResult{state.ok() || !leaving->running(), state.out};
  });
  ASSERT_TRUE(leaving->running()) << "too late: the umount has ended";
  lab.kill(lab.node(2));
  leaving->wait(Deadline::in(lab.topology().dead_latest() + 60s)).check();
  lab.o2cb().mount(lab.node(1));
}

}  // namespace
}  // namespace o2lab
