// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which the storage stalls: for all nodes, for some nodes, or during a mount, an umount or a
// recovery.
#include <gtest/gtest.h>

#include "disk_case.h"
#include "recovery_case.h"

namespace o2lab {
namespace disk_stall_cases {

LAB_CASE(
    DiskStall, OfAllNodesFencesNobody, OnStack("o2cb"), OnTopology("patient-three-node"),
    Guards(
        "a storage stall on all nodes, twice as long as the write timeout, fences no node because the nodes negotiate")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  writer->wait_for(5, 30s);
  for (Node* node : lab.nodes()) lab.wait_heartbeat_write(*node);
  const TimePoint since = Clock::now();
  const size_t before = lab.events().position();
  {
    const Undo stalled = lab.fault_disk(lab.nodes(), disk_hang());
    lab.wait_event("node 1 to find that all nodes hang", before, lab.topology().write_timeout() + 10s,
                   line_of(1, "all nodes hb write hung"));
    lab.let_pass("the storage stalls", 2 * lab.topology().write_timeout());
  }
  lab.step("the storage is back");
  writer->wait_for(10, 30s);
  writer->stop();
  for (Node* node : lab.nodes()) {
    lab.wait_heartbeat_write(*node);
    EXPECT_GE(longest_heartbeat_gap(lab, *node, since), 2 * lab.topology().write_timeout())
        << node->name() << " wrote heartbeats during the stall";
  }
  expect_all_alive(lab, before);
  lab.check_appended(lab.node(1), *writer);
  expect_writable(lab);
}

LAB_CASE(
    DiskStall, OfAllButOneFencesThose, OnStack("o2cb"), Nightly(),
    Guards("a storage stall on two of three nodes fences exactly these two, and the third recovers both")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  writer->wait_for(5, 30s);
  for (Node* node : lab.nodes({1, 2})) lab.wait_heartbeat_write(*node);
  auto first = lab.expect_fence(lab.node(1), Cause::disk_timeout,
                                disk_timeout_window(lab, Topology::heartbeat_period));
  auto second = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo stalled = lab.fault_disk(lab.nodes({1, 2}), disk_hang());
  first.wait();
  second.wait();
  lab.o2cb().wait_domain({&lab.node(3)}, {3}, Deadline::in(lab.topology().dead_latest() + 22s));
  writer->wait_for(10, 30s);
  writer->stop();
  lab.check_appended(lab.node(3), *writer);
}

LAB_CASE(DiskStall, DuringMountOnlyDelaysIt, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
         Guards("a disk hang shorter than the write timeout only delays a mount")) {
  lab.o2cb().mount(lab.node(1));
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 30s);
  lab.wait_heartbeat_write(lab.node(2));
  const TimePoint since = Clock::now();
  const Duration hang_for = lab.topology().write_timeout() - 2500ms;
  std::unique_ptr<RemoteProcess> mounting;
  {
    const Undo hung = lab.fault_disk(lab.node(2), disk_hang());
    mounting = lab.o2cb().begin_mount(lab.node(2));
    lab.let_pass("the disk of the mounting node hangs", hang_for);
    EXPECT_TRUE(mounting->running()) << "the mount ended while the disk hung";
  }
  mounting->wait(Deadline::in(60s)).check();
  lab.wait_heartbeat_write(lab.node(2));
  lab.o2cb().wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(30s));
  EXPECT_GE(longest_heartbeat_gap(lab, lab.node(2), since), hang_for) << "no heartbeat write was delayed";
  writer->wait_for(10, 30s);
  writer->stop();
  lab.check_appended(lab.node(2), *writer);
}

LAB_CASE(
    DiskStall, DuringUmountOnlyDelaysIt, OnStack("o2cb"), Nightly(),
    Guards(
        "a disk hang shorter than the write timeout only delays an umount, and the node needs no recovery")) {
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(5, 30s);
  writer->stop();
  lab.wait_heartbeat_write(lab.node(2));
  const TimePoint since = Clock::now();
  const size_t before = lab.events().position();
  const Duration hang_for = lab.topology().write_timeout() - 2500ms;
  std::unique_ptr<RemoteProcess> leaving;
  {
    const Undo hung = lab.fault_disk(lab.node(2), disk_hang());
    leaving = lab.node(2).start("umount /mnt");
    lab.let_pass("the disk of the leaving node hangs", hang_for);
    EXPECT_TRUE(leaving->running()) << "the umount ended while the disk hung";
  }
  leaving->wait(Deadline::in(60s)).check();
  lab.o2cb().wait_domain(lab.nodes({1, 3}), {1, 3}, Deadline::in(30s));
  EXPECT_GE(longest_heartbeat_gap(lab, lab.node(2), since), hang_for) << "no heartbeat write was delayed";
  EXPECT_TRUE(lab.events().since(before, line_of(0, "replay journal (node 2")).empty())
      << "node 2 was recovered although it left cleanly";
  lab.check_appended(lab.node(1), *writer);
  expect_writable(lab, lab.nodes({1, 3}));
}

LAB_CASE(
    DiskStall, OfTheNodeThatRecoversAnother, OnStack("o2cb"), Nightly(),
    Guards(
        "a node that loses its disk while it replays a dead node's journal fences itself, and the last node recovers both")) {
  HeldReplay replay(lab);
  Node& stalled = replay.replaying_node();
  replay.release_writes(replay.other_survivor());
  lab.wait_heartbeat_write(stalled);
  auto fence = lab.expect_fence(stalled, Cause::disk_timeout, disk_timeout_window(lab));
  const Undo hung = lab.fault_disk(stalled, disk_hang());
  fence.wait();
  replay.expect_other_recovers_both();
}

}  // namespace disk_stall_cases
}  // namespace o2lab
