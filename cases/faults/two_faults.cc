// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with two simultaneous faults, in which one fault changes the correct outcome of the other.
#include <gtest/gtest.h>

#include "disk_case.h"
#include "network_case.h"
#include "quorum_row.h"

namespace o2lab {
namespace two_faults_cases {

/// A writer on every node, whose acknowledged records must survive.
class WritersOnAllNodes {
 public:
  explicit WritersOnAllNodes(Lab& lab) : lab_(lab), writers_(write_on_each(lab, 10)) {}
  /// Expects the journals of `dead` to be replayed, no acknowledged record to be lost, and the survivors to
  /// keep working.
  void expect_survived(const NodeSet& dead, size_t since) {
    for (const int node : dead) wait_replayed(lab_, node, since, recovery_latest(lab_) + 30s);
    for (Node* node : lab_.survivors()) writers_.at(node->number())->wait_for(10, 60s);
    for (Node* node : lab_.survivors()) writers_.at(node->number())->stop();
    for (Node* reader : lab_.survivors())
      for (const auto& [node, writer] : writers_) lab_.check_appended(*reader, *writer);
    expect_not_declared_dead(lab_, numbers_of(lab_.survivors()), since);
  }

 private:
  Lab& lab_;
  const std::map<int, std::unique_ptr<Appender>> writers_;  ///< indexed by node number
};

LAB_CASE(
    TwoFaults, DiskHangOnTheLargerSideOfASplitLeavesTheLowest, OnStack("o2cb"), Nightly(),
    Guards(
        "when node 1 is cut off and node 2 fences on its hung disk, node 3 fences by quorum and node 1 stays")) {
  WritersOnAllNodes work(lab);
  const LinkCounters counters(lab, {{1, 2}, {1, 3}, {2, 1}, {3, 1}});
  lab.wait_heartbeat_write(lab.node(2));
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {3}));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  Undo cut = lab.cut({1}, {2, 3});
  Undo hung = lab.fault_disk(lab.node(2), disk_hang());
  fence.wait();
  quorum.verify();
  counters.expect_each("dropped", &LinkStats::dropped_by_policy);
  cut.now();
  hung.now();
  work.expect_survived({2, 3}, quorum.since());
}

LAB_CASE(
    TwoFaults, DiskHangOnTheCutOffNodeLeavesNothingToDecide, OnStack("o2cb"), Nightly(),
    Guards(
        "a cut-off node whose disk hangs fences on the disk timeout, which comes first, and no quorum decision follows")) {
  WritersOnAllNodes work(lab);
  const LinkCounters counters(lab, {{1, 2}, {1, 3}, {2, 1}, {3, 1}});
  lab.wait_heartbeat_write(lab.node(1));
  QuorumExpectation quorum(lab, {});
  auto fence = lab.expect_fence(lab.node(1), Cause::disk_timeout, disk_timeout_window(lab));
  Undo cut = lab.cut({1}, {2, 3});
  Undo hung = lab.fault_disk(lab.node(1), disk_hang());
  fence.wait();
  quorum.wait_idle(2, {1});
  quorum.wait_idle(3, {1});
  quorum.verify();
  counters.expect_each("dropped", &LinkStats::dropped_by_policy);
  cut.now();
  hung.now();
  work.expect_survived({1}, quorum.since());
}

/// Hangs the disk of node 3. Returns when node 3 begins to negotiate its heartbeat write timeout, which is
/// shortly before it fences itself.
Undo hang_disk_and_wait_for_timeout_negotiation(Lab& lab) {
  const size_t before = lab.events().position();
  Undo hung = lab.fault_disk(lab.node(3), disk_hang());
  lab.wait_event("node 3 to negotiate its write timeout", before,
                 lab.topology().write_timeout_latest() + kHostSlack,
                 line_of(3, "negotiate timeout with node"));
  EXPECT_TRUE(lab.node(3).running()) << "too late: node 3 has fenced itself";
  return hung;
}

LAB_CASE(
    TwoFaults, LinkLostDuringAnothersFencingIsDecidedWithoutIt, OnStack("o2cb"), Nightly(),
    Guards(
        "a node that is about to fence on its disk timeout is not counted when the other two nodes lose each other")) {
  WritersOnAllNodes work(lab);
  const LinkCounters counters(lab, {{1, 2}, {2, 1}});
  lab.wait_heartbeat_write(lab.node(3));
  auto fence = lab.expect_fence(lab.node(3), Cause::disk_timeout, disk_timeout_window(lab));
  Undo hung = hang_disk_and_wait_for_timeout_negotiation(lab);
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {2}));
  Undo cut = lab.cut({1}, {2});
  fence.wait();
  quorum.verify();
  counters.expect_each("dropped", &LinkStats::dropped_by_policy);
  cut.now();
  hung.now();
  work.expect_survived({2, 3}, quorum.since());
}

LAB_CASE(
    TwoFaults, PauseDuringAnothersFencingIsOutlived, OnStack("o2cb"), Nightly(),
    OnTopology("patient-three-node"),
    Guards("a node frozen for less than its dead time while another fences itself is not declared dead")) {
  WritersOnAllNodes work(lab);
  lab.wait_heartbeat_write(lab.node(3));
  auto fence = lab.expect_fence(lab.node(3), Cause::disk_timeout, disk_timeout_window(lab));
  QuorumExpectation quorum(lab, {});
  Undo hung = hang_disk_and_wait_for_timeout_negotiation(lab);
  lab.wait_heartbeat_write(lab.node(2));
  const TimePoint since = Clock::now();
  EXPECT_TRUE(lab.node(3).running()) << "too late: node 3 has fenced itself";
  {
    const Undo paused = lab.pause(lab.node(2));
    lab.let_pass("node 2 is frozen", max_undetected_pause(lab));
    fence.wait();
  }
  hung.now();
  quorum.verify();
  EXPECT_GE(longest_heartbeat_gap(lab, lab.node(2), since), max_undetected_pause(lab))
      << "node 2 was not frozen";
  work.expect_survived({3}, quorum.since());
}

}  // namespace two_faults_cases
}  // namespace o2lab
