// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "caseapi/triggers.h"

namespace o2lab {
namespace {

LAB_CASE(
    Bug, JoinRefusedForEver, Nightly(), Nodes(3), Volumes(2), Until(Ready::heartbeat), UserMode(),
    FromPart("10"),
    Guards(
        "a mount fails at once, and does not block other mounts, when a member has unlinked the joining node")) {
  Node& member = lab.node(1);
  lab.o2cb().mount(member);
  const std::string uuid = lab.o2cb().uuid();
  const TriggeredFault held = lab.hold_at(before_message("ASSERT_JOINED").from(2));
  const auto mounting = lab.o2cb().begin_mount(lab.node(2));
  held.wait(30s);
  EXPECT_EQ(lab.region(member, uuid).unlink(2).substr(0, 2), "ok");
  held.release();
  lab.wait_until("the mount on node 2 to end", 40s, [&] {
    return PredicateResult{!mounting->running(), "it is still running"};
  });
  EXPECT_FALSE(mounting->wait(Deadline::in(1s)).ok()) << "the mount succeeded";
  lab.o2cb().mount(lab.node(3));
}

}  // namespace
}  // namespace o2lab
