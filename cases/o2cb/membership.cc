// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for membership with disk heartbeat: a mount joins the cluster, an umount leaves it, and all nodes
// agree on the members.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace membership_cases {

LAB_CASE(
    Membership, MountJoinsAndUmountLeavesOnAllViews, Until(Ready::o2cb),
    Guards(
        "a mount adds the node to the live nodes, connections and DLM domain on every node, and an umount removes it")) {
  ClusterStack& stack = lab.stack();
  const Deadline deadline = Deadline::in(150s);
  stack.mount(lab.node(1));
  stack.wait_members(lab.nodes({1}), {1}, deadline);
  on_each(lab.nodes({2, 3}), [&](Node& node) { stack.mount(node); });
  stack.wait_members(lab.nodes(), {1, 2, 3}, deadline);
  if (lab.has_o2cb()) lab.o2cb().wait_connected(lab.nodes(), {1, 2, 3}, deadline);
  lab.step("unmount on node 2");
  stack.umount(lab.node(2));
  stack.wait_members(lab.nodes({1, 3}), {1, 3}, deadline);
  // With corosync, a node stays a cluster member even if it has no volume mounted.
  if (!lab.has_o2cb()) return;
  lab.o2cb().wait_live(lab.nodes({1, 3}), {1, 3}, deadline);
  lab.o2cb().wait_connected(lab.nodes({1, 3}), {1, 3}, deadline);
}

LAB_CASE(
    Membership, NodeTakesTheClustersSettings, Nodes(1), Until(Ready::booted),
    Guards(
        "the kernel reports the cluster stack, node number, local flag and dead threshold exactly as they were written")) {
  Node& node = lab.node(1);
  lab.o2cb().configure({&node});
  const std::string cluster = "/sys/kernel/config/cluster/" + lab.topology().cluster;
  EXPECT_EQ(node.sh("cat /sys/fs/ocfs2/cluster_stack"), "o2cb\n");
  EXPECT_EQ(node.sh("cat " + cluster + "/node/node1/local"), "1\n");
  EXPECT_EQ(node.sh("cat " + cluster + "/node/node1/num"), "1\n");
  EXPECT_EQ(node.sh("cat " + cluster + "/heartbeat/dead_threshold"),
            fmt::format("{}\n", lab.topology().dead_threshold));
}

LAB_CASE(Membership, LateJoinerSeesWhatWasWritten, Nightly(), Until(Ready::o2cb),
         Guards("a node that mounts while others write joins the DLM domain and reads their data")) {
  for (Node* node : lab.nodes({1, 2})) lab.stack().mount(*node);
  lab.node(1).sh("echo written before node 3 came > /mnt/early && sync /mnt/early");
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(5, 30s);
  lab.step("node 3 mounts");
  lab.stack().mount(lab.node(3));
  lab.stack().wait_members(lab.nodes(), {1, 2, 3}, Deadline::in(20s));
  EXPECT_EQ(lab.node(3).sh("cat /mnt/early"), "written before node 3 came\n");
  writer->wait_for(5, 30s);
  writer->stop();
  lab.check_appended(lab.node(3), *writer);
}

LAB_CASE(
    Membership, RejoinUnderTheSameNumber, OnStack("o2cb"),
    Guards("a node that left cleanly can rejoin under the same number, with a new heartbeat generation")) {
  const HeartbeatRegion region = lab.heartbeat_region();
  const auto generation = [&] { return lab.read_heartbeat(region).at(3).generation; };
  const uint64_t first = generation();
  EXPECT_NE(first, 0u);
  lab.o2cb().umount(lab.node(3));
  lab.o2cb().wait_live(lab.nodes({1, 2}), {1, 2}, Deadline::in(20s));
  lab.step("node 3 removes its cluster and configures it again");
  lab.o2cb().unconfigure(lab.nodes({3}));
  lab.o2cb().configure(lab.nodes({3}));
  lab.o2cb().mount(lab.node(3));
  lab.o2cb().wait_domain(lab.nodes(), {1, 2, 3}, Deadline::in(20s));
  EXPECT_NE(generation(), 0u);
  EXPECT_NE(generation(), first);
  lab.node(3).sh("echo back > /mnt/back && sync /mnt/back");
  EXPECT_EQ(lab.node(1).sh("cat /mnt/back"), "back\n");
}

LAB_CASE(
    Membership, UmountIsAMatterOfAMoment, OnStack("o2cb"), Part("00"),
    Guards(
        "umount purges lock resources at once instead of waiting for the DLM thread's next pass, up to four seconds later")) {
  for (Node* node : lab.nodes({2, 3})) {
    const TimePoint begun = Clock::now();
    lab.o2cb().umount(*node);
    lab.interval("umount on " + node->name(), Clock::now() - begun, within(3s));
  }
}

LAB_CASE(
    Membership, TwoVolumesHaveTheirOwnMembers, Volumes(2),
    Guards(
        "unmounting one of two volumes affects neither the other volume nor the connections between the nodes")) {
  ClusterStack& stack = lab.stack();
  for (const int volume : {0, 1}) stack.wait_members(lab.nodes(), {1, 2, 3}, Deadline::in(20s), volume);
  lab.step("node 2 leaves the second volume");
  stack.umount(lab.node(2), 1);
  stack.wait_members(lab.nodes({1, 3}), {1, 3}, Deadline::in(20s), 1);
  stack.wait_members(lab.nodes(), {1, 2, 3}, Deadline::in(5s), 0);
  if (lab.has_o2cb()) lab.o2cb().wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(5s));
  lab.node(2).sh("echo still here > /mnt/from2 && sync /mnt/from2");
  EXPECT_EQ(lab.node(3).sh("cat /mnt/from2"), "still here\n");
}

LAB_CASE(
    Membership, MountedNodeKeepsItsNumber, OnStack("o2cb"), Nodes(2), Part("00"),
    Guards(
        "the local flag of a node with a mounted volume cannot be cleared, so that it keeps its heartbeat and can fence itself")) {
  const std::string local = o2cb_script::cluster_dir(lab.topology()) + "/node/node1/local";
  const std::string result = lab.calls(lab.node(1)).write(local, "0");
  // A mounted node that has lost its number would go on to fail in many different ways.
  if (result == "ok") lab.kill(lab.node(1));
  ASSERT_EQ(result, "EBUSY") << "clearing the local flag returned " << result;
  EXPECT_EQ(lab.calls(lab.node(1)).read(local), "1\n");
  expect_writable(lab);
}

}  // namespace membership_cases
}  // namespace o2lab
