// SPDX-License-Identifier: GPL-2.0-or-later
// Two faults at once, where one changes the right outcome of the other.
#include <gtest/gtest.h>

#include "disk_case.h"
#include "network_case.h"
#include "quorum_row.h"

namespace o2lab {
namespace two_faults_cases {

/// A writer on every node, whose acknowledged records must survive.
class Written {
 public:
  explicit Written(Lab& lab) : lab_(lab), writers_(write_on_each(lab, 10)) {}
  /// Expects the journals of `dead` to be replayed, no acknowledged record to be lost, and the survivors to
  /// keep working.
  void expect_survived(const NodeSet& dead, size_t since) {
    for (const int node : dead) wait_replayed(lab_, node, since, recovery_latest(lab_) + 30s);
    for (Node* node : lab_.survivors()) writers_.at(node->number())->wait_for(10, 60s);
    for (Node* node : lab_.survivors()) writers_.at(node->number())->stop();
    for (Node* reader : lab_.survivors())
      for (const auto& [node, writer] : writers_) lab_.check_appended(*reader, *writer);
    nobody_misses(lab_, numbers_of(lab_.survivors()), since);
  }

 private:
  Lab& lab_;
  const std::map<int, std::unique_ptr<Appender>> writers_;  ///< by node
};

LAB_CASE(
    TwoFaults, DiskHangOnTheLargerSideOfASplitLeavesTheLowest, OnStack("o2cb"), Nightly(),
    Guards(
        "when node 1 is cut off and node 2 fences on its hung disk, node 3 fences by quorum and node 1 stays")) {
  Written work(lab);
  const Counted counted(lab, {{1, 2}, {1, 3}, {2, 1}, {3, 1}});
  lab.wait_heartbeat_write(lab.node(2));
  Row row(lab, {{1, stays_with_lowest(1, 2, 1)}, {3, fences_without_lowest(1, 2, 1)}});
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  Undo cut = lab.cut({1}, {2, 3});
  Undo hung = lab.fault_disk(lab.node(2), disk_hang());
  fence.wait();
  row.judge();
  counted.expect_each("dropped", &PairStats::dropped_by_policy);
  cut.now();
  hung.now();
  work.expect_survived({2, 3}, row.since());
}

LAB_CASE(
    TwoFaults, DiskHangOnTheCutOffNodeLeavesNothingToDecide, OnStack("o2cb"), Nightly(),
    Guards(
        "a cut-off node whose disk hangs fences on the disk timeout, which comes first, and no quorum decision follows")) {
  Written work(lab);
  const Counted counted(lab, {{1, 2}, {1, 3}, {2, 1}, {3, 1}});
  lab.wait_heartbeat_write(lab.node(1));
  Row row(lab, {});
  auto fence = lab.expect_fence(lab.node(1), Cause::disk_timeout, disk_timeout_window(lab));
  Undo cut = lab.cut({1}, {2, 3});
  Undo hung = lab.fault_disk(lab.node(1), disk_hang());
  fence.wait();
  row.wait_idle(2, {1});
  row.wait_idle(3, {1});
  row.judge();
  counted.expect_each("dropped", &PairStats::dropped_by_policy);
  cut.now();
  hung.now();
  work.expect_survived({1}, row.since());
}

/// Hangs the disk of node 3 and returns once it negotiates its write timeout, shortly before it fences
/// itself.
Undo hang_until_it_negotiates(Lab& lab) {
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
  Written work(lab);
  const Counted counted(lab, {{1, 2}, {2, 1}});
  lab.wait_heartbeat_write(lab.node(3));
  auto fence = lab.expect_fence(lab.node(3), Cause::disk_timeout, disk_timeout_window(lab));
  Undo hung = hang_until_it_negotiates(lab);
  Row row(lab, {{1, stays_with_lowest(1, 2, 1)}, {2, fences_without_lowest(1, 2, 1)}});
  Undo cut = lab.cut({1}, {2});
  fence.wait();
  row.judge();
  counted.expect_each("dropped", &PairStats::dropped_by_policy);
  cut.now();
  hung.now();
  work.expect_survived({2, 3}, row.since());
}

LAB_CASE(
    TwoFaults, PauseDuringAnothersFencingIsOutlived, OnStack("o2cb"), Nightly(),
    OnTopology("patient-three-node"),
    Guards("a node frozen for less than its dead time while another fences itself is not declared dead")) {
  Written work(lab);
  lab.wait_heartbeat_write(lab.node(3));
  auto fence = lab.expect_fence(lab.node(3), Cause::disk_timeout, disk_timeout_window(lab));
  Row row(lab, {});
  Undo hung = hang_until_it_negotiates(lab);
  lab.wait_heartbeat_write(lab.node(2));
  const TimePoint since = Clock::now();
  EXPECT_TRUE(lab.node(3).running()) << "too late: node 3 has fenced itself";
  {
    const Undo paused = lab.pause(lab.node(2));
    lab.let_pass("node 2 is frozen", longest_unmissed_pause(lab));
    fence.wait();
  }
  hung.now();
  row.judge();
  EXPECT_GE(longest_gap(lab, lab.node(2), since), longest_unmissed_pause(lab)) << "node 2 was not frozen";
  work.expect_survived({3}, row.since());
}

}  // namespace two_faults_cases
}  // namespace o2lab
