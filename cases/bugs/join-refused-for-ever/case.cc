// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, JoinRefusedForEver, Nightly(), ReproOnly(), Nodes(3), Volumes(2), Until(Ready::heartbeat),
    UserMode(),
    Guards(
        "a mount fails at once, and does not block other mounts, when a member has unlinked the joining node")) {
  Node& member = lab.node(1);
  lab.o2cb().mount(member);
  const std::string uuid = lab.o2cb().uuid();
  const auto mounting = lab.o2cb().begin_mount(lab.node(2));
  lab.wait_until("node 2 to join", 30s, [&] {
    const CommandResult seen =
        member.run(fmt::format("grep 'Joining Node: 2$' /sys/kernel/debug/o2dlm/{}/dlm_state", uuid));
    return PredicateResult{seen.ok(), seen.out};
  });
  lab.let_pass("time for node 2 to send its node map to node 1", 3s);
  EXPECT_EQ(lab.region(member, uuid).unlink(2).substr(0, 2), "ok");
  lab.wait_until("the mount on node 2 to end", 40s, [&] {
    return PredicateResult{!mounting->running(), "it is still running"};
  });
  EXPECT_FALSE(mounting->wait(Deadline::in(1s)).ok()) << "the mount succeeded";
  lab.o2cb().mount(lab.node(3));
}

}  // namespace
}  // namespace o2lab
