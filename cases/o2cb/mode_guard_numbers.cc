// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in user mode in which two nodes have the same node number, as when two clusters can access one
// volume.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "mode_guard_case.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace mode_guard_cases {

constexpr const char* kDuplicateNodeNumberMessage = "in use by another node with this node's number 1";

/// Makes `node` the only member of a separate cluster, with the node number `number`. The case must unmount
/// the volume on `node` before it ends, because the audits expect each mounted node to have its usual number.
void move_to_own_cluster_with_node_number(Lab& lab, Node& node, int number) {
  lab.o2cb().unconfigure({&node});
  node.sh(fmt::format("ip address add {}/32 dev lo", o2cb_script::address(number)));
  node.sh(o2cb_script::configure(lab.topology(), number, number));
  node.sh(o2cb_script::make_region(lab.topology(), lab.o2cb().uuid(), 0, number));
}

LAB_CASE(
    ModeGuard, NodeWithTheNumberOfAMountedNodeIsRefused, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "in user mode, a node with the number of a mounted node cannot mount and writes nothing, and can mount once that node is dead")) {
  Node& owner = lab.node(1);
  Node& duplicate = lab.node(2);
  ASSERT_NO_FATAL_FAILURE(create_single_member_region(lab, owner));
  move_to_own_cluster_with_node_number(lab, duplicate, 1);
  lab.o2cb().mount(owner);
  const auto writer = lab.append(owner, "/mnt/log");
  const std::string written = sectors_written(duplicate);
  ASSERT_NO_FATAL_FAILURE(
      expect_refused(lab, duplicate, o2cb_script::mount(0), 2, kDuplicateNodeNumberMessage));
  EXPECT_EQ(sectors_written(duplicate), written);
  writer->wait_for(5, 60s);
  lab.kill(owner);
  lab.o2cb().mount(duplicate);
  lab.check_appended(duplicate, *writer);
  lab.o2cb().umount(duplicate);
}

LAB_CASE(
    ModeGuard, LateClaimOfTheSameNumberIsRefused, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Nightly(),
    Guards(
        "in user mode, a node is refused if another node with its number mounts between its check of the heartbeat block and its first write")) {
  Node& owner = lab.node(1);
  Node& duplicate = lab.node(2);
  ASSERT_NO_FATAL_FAILURE(create_single_member_region(lab, owner));
  move_to_own_cluster_with_node_number(lab, duplicate, 1);
  const size_t before = lab.events().position();
  Undo held = lab.fault_disk(duplicate, disk_hang().writes());
  const auto mounting = lab.o2cb().begin_mount(duplicate);
  wait_write_in_flight(lab, duplicate);
  lab.o2cb().mount(owner);
  held.now();
  ASSERT_FALSE(mounting->wait(Deadline::in(120s)).ok()) << "both nodes have the volume mounted";
  lab.wait_event("the reason for the refusal", before, 10s, line_of(2, kDuplicateNodeNumberMessage));
  expect_writable(lab, {&owner});
}

LAB_CASE(
    ModeGuard, OneOfTwoSimultaneousClaimsOfANumberWins, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Nightly(),
    Guards(
        "in user mode, exactly one of two nodes with the same number mounts if both have found the heartbeat block free")) {
  ASSERT_NO_FATAL_FAILURE(create_single_member_region(lab, lab.node(1)));
  move_to_own_cluster_with_node_number(lab, lab.node(2), 1);
  Undo held = lab.fault_disk(lab.nodes(), disk_hang().writes());
  const auto first = lab.o2cb().begin_mount(lab.node(1));
  const auto second = lab.o2cb().begin_mount(lab.node(2));
  for (Node* node : lab.nodes()) wait_write_in_flight(lab, *node);
  held.now();
  const bool first_mounted = first->wait(Deadline::in(120s)).ok();
  const bool second_mounted = second->wait(Deadline::in(120s)).ok();
  ASSERT_NE(first_mounted, second_mounted)
      << (first_mounted ? "both nodes have" : "no node has") << " mounted";
  Node& winner = lab.node(first_mounted ? 1 : 2);
  expect_writable(lab, {&winner});
  lab.o2cb().umount(winner);
}

LAB_CASE(
    ModeGuard, ClusterThatLinksTheNumberOfAForeignNodeIsRefused, Until(Ready::o2cb), UserMode(), Part("10"),
    Nightly(),
    Guards(
        "in user mode, a node cannot mount a volume that node 2 of another cluster has mounted, although it has linked its own node 2")) {
  Node& foreign = lab.node(3);
  move_to_own_cluster_with_node_number(lab, foreign, 2);
  for (Node* node : lab.nodes({1, 2}))
    node->sh(o2cb_script::make_region(lab.topology(), lab.o2cb().uuid(), 2, node->number()));
  lab.o2cb().mount(foreign);
  const auto writer = lab.append(foreign, "/mnt/log");
  ASSERT_NO_FATAL_FAILURE(expect_refused(lab, lab.node(1), o2cb_script::mount(0), 1,
                                         "in use by a node 2 that is not the one linked here"));
  writer->wait_for(5, 60s);
  writer->stop();
  lab.o2cb().umount(foreign);
  lab.o2cb().mount(lab.node(1));
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    ModeGuard, MemberThatIsLeavingDoesNotFailAMount, Nodes(2), Until(Ready::heartbeat), UserMode(),
    Part("10"), Nightly(),
    Guards(
        "in user mode, the last heartbeat write of a node that has left the DLM domain is not mistaken for a node of another cluster")) {
  Node& leaving = lab.node(2);
  lab.o2cb().mount(leaving);
  // With writes this slow, one is nearly always in flight when the node leaves the domain.
  const Undo slow = lab.fault_disk(leaving, disk_delay(2500ms).writes());
  const size_t before = lab.events().position();
  const auto unmounting = leaving.start("umount /mnt");
  lab.wait_event("node 2 to leave the domain", before, 120s, line_of(2, "o2dlm: Leaving domain"));
  lab.o2cb().mount(lab.node(1));
  unmounting->wait(Deadline::in(60s)).check();
}

}  // namespace mode_guard_cases
}  // namespace o2lab
