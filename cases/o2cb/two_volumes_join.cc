// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which a node joins one of two volumes while the other volume keeps the node live and connected.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace two_volumes_join_cases {

LAB_CASE(
    Join, MemberWithALateHeartbeatIsAskedFirst, OnTopology("kernel-defaults"), Nodes(2), Volumes(2),
    Until(Ready::heartbeat), Nightly(), Part("06"),
    Guards(
        "a mount waits for a member that is late with its heartbeat on this volume but live on another, and does not replay its journal")) {
  Node& member = lab.node(1);
  Node& joining = lab.node(2);
  lab.o2cb().stop_heartbeat(joining, 0);
  lab.o2cb().mount(member);
  const size_t before = lab.events().position();
  std::unique_ptr<RemoteProcess> mounting;
  {
    const Undo hung = lab.hang_disk(member);
    mounting = lab.o2cb().begin_mount(joining);
    // Ten heartbeat periods are enough for a region to become steady, which takes four. They also end before
    // the nodes begin to negotiate the heartbeat write timeout, after 30 s.
    lab.let_pass("time in which node 2 could mount without node 1", 10 * Topology::heartbeat_period);
    EXPECT_TRUE(mounting->running()) << "node 2 mounted without asking node 1";
  }
  mounting->wait(Deadline::in(90s)).check();
  lab.o2cb().wait_domain(lab.nodes(), {1, 2}, Deadline::in(30s));
  EXPECT_TRUE(lab.events().since(before, line_of(0, "replay journal")).empty());
  expect_writable(lab);
}

LAB_CASE(
    Join, NodeThatIsUnlinkedMeanwhileIsRefused, Nodes(2), Volumes(2), Until(Ready::heartbeat), UserMode(),
    Nightly(), Part("10"),
    Guards(
        "a node that is unlinked while it joins a volume is refused until it is linked again, and the members keep working")) {
  Node& member = lab.node(1);
  lab.o2cb().mount(member);
  LinkPolicy late;
  late.delay = 1500ms;
  const std::string uuid = lab.o2cb().uuid();
  const Undo slow = lab.degrade({2}, {1}, late);
  const auto mounting = lab.o2cb().begin_mount(lab.node(2));
  // A single shell command both polls and removes the membership link, because the link must be gone before
  // the next DLM message of node 2 arrives.
  member.sh(
      fmt::format(
          "until grep -q 'Joining Node: 2$' /sys/kernel/debug/o2dlm/{}/dlm_state; do sleep 0.05; done; rm {}",
          uuid, lab.region(member, uuid).path("node2")),
      60s);
  EXPECT_FALSE(mounting->wait(Deadline::in(60s)).ok()) << "the mount succeeded";
  EXPECT_EQ(lab.o2cb().domain_nodes(member), NodeSet{1});
  EXPECT_EQ(lab.region(member, uuid).link(2).substr(0, 2), "ok");
  lab.o2cb().mount(lab.node(2));
  lab.o2cb().wait_domain(lab.nodes(), {1, 2}, Deadline::in(30s));
  expect_writable(lab);
}

}  // namespace two_volumes_join_cases
}  // namespace o2lab
