// SPDX-License-Identifier: GPL-2.0-or-later
// Self-fencing cases: the right node must fence itself, for the right reason and in time.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace fencing_cases {

LAB_CASE(
    Fencing, HungDiskPathResetsExactlyThatNode, OnStack("o2cb"),
    Guards(
        "a node whose disk path hangs resets itself in time, no other does, and the others keep working")) {
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo hung = lab.hang_disk(lab.node(2));
  fence.wait();
  expect_writable(lab);
}

LAB_CASE(Fencing, HungDiskPathPanicsWithFenceMethodPanic, OnStack("o2cb"), Nightly(),
         FenceBy(FenceMethod::panic),
         Guards("with fence_method set to panic, a node whose disk path hangs fences itself by a panic")) {
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const size_t before = lab.events().position();
  const Undo hung = lab.hang_disk(lab.node(2));
  fence.wait();
  lab.wait_event("the panic of the fence", before, 1s,
                 line_of(2, "Kernel panic - not syncing: *** ocfs2 is very sorry"));
  expect_writable(lab);
}

LAB_CASE(
    Fencing, OneOfThreeCutOffTheNetworkFences,
    Guards(
        "a node that loses both its peers is fenced, by its own quorum decision or by them, and the others keep working")) {
  auto fence = expect_isolated_node_fenced(lab, lab.node(3));
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  expect_writable(lab);
}

LAB_CASE(
    Fencing, SplitOfTwoFencesTheHigherNumber, AnyShape(), OnStack("o2cb"), Nodes(2),
    Guards(
        "when two nodes lose each other, the one with the higher number fences itself and the other keeps working")) {
  Node& higher = lab.node(lab.topology().numbers.highest_of({1, 2}));
  auto fence = lab.expect_fence(higher, Cause::quorum, quorum_window(lab));
  const Undo cut = lab.cut({1}, {2});
  fence.wait();
  expect_writable(lab);
}

LAB_CASE(
    Fencing, SplitOfFourFencesTheHalfWithoutTheLowest, OnStack("o2cb"), Nightly(), Nodes(4),
    Guards(
        "when four nodes split in half, both nodes of the half without the lowest number fence themselves, and no other")) {
  auto third = lab.expect_fence(lab.node(3), Cause::quorum, quorum_window(lab));
  auto fourth = lab.expect_fence(lab.node(4), Cause::quorum, quorum_window(lab));
  const Undo cut = lab.cut({1, 2}, {3, 4});
  third.wait();
  fourth.wait();
  expect_writable(lab);
}

LAB_CASE(
    Fencing, FencedNodeComesBackAndMounts,
    Guards(
        "a node that was fenced can reboot, rejoin under its number and mount while the others keep working")) {
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  if (lab.has_disk_heartbeat()) {
    auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
    const Undo hung = lab.hang_disk(lab.node(2));
    fence.wait();
  } else {
    auto fence = expect_isolated_node_fenced(lab, lab.node(2));
    const Undo cut = lab.cut({2}, {1, 3});
    fence.wait();
  }
  lab.step("restart node 2");
  lab.restart(lab.node(2));
  lab.stack().mount(lab.node(2));
  lab.stack().wait_members(lab.nodes(), {1, 2, 3}, Deadline::in(30s));
  writer->wait_for(10, 30s);
  writer->stop();
  lab.check_appended(lab.node(2), *writer);
}

}  // namespace fencing_cases
}  // namespace o2lab
