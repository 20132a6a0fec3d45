// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with faults on one node's path to the shared disk. A fault affects heartbeat I/O, data I/O, or both.
#include <gtest/gtest.h>

#include "disk/disk_log.h"
#include "disk_case.h"
#include "disk_held.h"

namespace o2lab {
namespace disk_cases {

LAB_CASE(
    Disk, HeartbeatHangsWhileDataGoesOn, OnStack("o2cb"),
    Guards(
        "a node whose heartbeat I/O hangs fences itself in time although its data requests still succeed")) {
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(5, 30s);
  lab.wait_heartbeat_write(lab.node(2));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo hung = lab.fault_disk(lab.node(2), disk_hang().to_heartbeat());
  const TimePoint hung_at = Clock::now();
  fence.wait();
  // The comparison has a margin of 1 s, because the acknowledgement of a write from before the disk fault may
  // reach the host after the fault began.
  EXPECT_GT(writer->last_ack(), hung_at + 1s) << "data hung as well";
  expect_writable(lab);
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    Disk, DataHangsWhileHeartbeatGoesOn, Nightly(),
    Guards(
        "a node whose data requests hang longer than the write timeout is not fenced while its heartbeat writes succeed")) {
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(5, 30s);
  const Duration hang_for = lab.topology().write_timeout_latest() + 3s;
  const TimePoint since = Clock::now();
  const size_t before = lab.events().position();
  {
    const Undo hung = lab.fault_disk(lab.node(2), disk_hang().but_heartbeat());
    lab.let_pass("data I/O of node 2 hangs", hang_for);
  }
  lab.step("data I/O of node 2 works again");
  writer->wait_for(10, 30s);
  writer->stop();
  expect_all_alive(lab, before);
  EXPECT_GE(writer->longest_stall(since), hang_for - 1s) << "the writer did not stall";
  EXPECT_EQ(count_slow_heartbeats(lab, lab.node(2), since, hang_for / 2), 0) << "heartbeat hung as well";
  EXPECT_TRUE(
      lab.events()
          .since(before, [](const Event& event) { return event.is(event_type::kDiskRequestQueueFull); })
          .empty());
  lab.check_appended(lab.node(1), *writer);
}

// This case tests the lab's workaround for a bug in QEMU; see runner/nbdkit/nudger.h.
LAB_CASE(Disk, ReadsCompleteWhileWritesHang, OnStack("o2cb"), Nodes(2), Nightly(),
         Guards("a fault that holds only data writes does not stall parallel reads")) {
  Node& node = lab.node(2);
  node.sh("cd /mnt; for f in read 1 2 3; do dd if=/dev/zero of=$f bs=1M count=1 status=none; done; sync");
  const TimePoint since = Clock::now();
  Undo held = lab.fault_disk(node, disk_hang().writes().but_heartbeat());
  const auto writers = node.start(
      "seq 3 | xargs -P 3 -I {} dd if=/dev/zero of=/mnt/{} bs=4k count=1 oflag=direct conv=notrunc");
  wait_held_write(lab, node, lab.heartbeat_region(), since, 30s);
  lab.step("read with four processes");
  node.sh("seq 4 | xargs -P 4 -I {} dd if=/mnt/read of=/dev/null bs=4k iflag=direct,noatime", 40s);
  EXPECT_TRUE(writers->running()) << "the writes were not held";
  held.now();
  writers->wait(Deadline::in(30s)).check();
}

LAB_CASE(Disk, HeartbeatWritesFail, OnStack("o2cb"), Nightly(),
         Guards("a node whose heartbeat writes fail with EIO fences itself when the write timeout expires")) {
  lab.wait_heartbeat_write(lab.node(2));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo failing = lab.fault_disk(lab.node(2), disk_eio().writes().to_heartbeat());
  fence.wait();
  expect_writable(lab);
}

LAB_CASE(
    Disk, HeartbeatReadsFail, OnStack("o2cb"), Nightly(),
    Guards(
        "a node whose heartbeat reads fail with EIO fences itself instead of declaring the other nodes dead")) {
  lab.wait_heartbeat_write(lab.node(2));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo failing = lab.fault_disk(lab.node(2), disk_eio().reads().to_heartbeat());
  fence.wait();
  expect_writable(lab);
}

LAB_CASE(Disk, SlowHeartbeatUnderTheTimeoutFencesNobody, OnStack("o2cb"), Nightly(),
         Guards("heartbeat writes that take 1 to 2 s, below the write timeout of 6 s, fence no node")) {
  const TimePoint since = Clock::now();
  const size_t before = lab.events().position();
  {
    const Undo slow = lab.fault_disk(lab.nodes(), disk_delay(1500ms, 500ms).writes().to_heartbeat());
    lab.let_pass("every heartbeat write is slow", 8 * Topology::heartbeat_period);
  }
  for (Node* node : lab.nodes())
    EXPECT_GE(count_slow_heartbeats(lab, *node, since, 1s), 3)
        << "heartbeat of " << node->name() << " was not slow";
  expect_all_alive(lab, before);
  expect_writable(lab);
}

LAB_CASE(
    Disk, SlowHeartbeatOverTheTimeoutFences, OnStack("o2cb"), Nightly(),
    Guards(
        "a node whose heartbeat writes take longer than the write timeout fences itself before the first one completes")) {
  lab.wait_heartbeat_write(lab.node(2));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  Undo slow = lab.fault_disk(
      lab.node(2), disk_delay(lab.topology().write_timeout_latest() + Topology::heartbeat_period + 1s)
                       .writes()
                       .to_heartbeat());
  fence.wait();
  slow.now();  // drops the delayed writes, which would land after the fence
  expect_writable(lab);
}

LAB_CASE(
    Disk, PathThatFlapsUnderTheTimeoutFencesNobody, OnStack("o2cb"), Nightly(),
    Guards("a disk path that hangs repeatedly, each time for less than the write timeout, fences no node")) {
  const Duration hang_for = lab.topology().write_timeout() - 2500ms;
  const size_t before = lab.events().position();
  for (int round = 1; round <= 4; ++round) {
    lab.wait_heartbeat_write(lab.node(2));
    const TimePoint since = Clock::now();
    {
      const Undo hung = lab.fault_disk(lab.node(2), disk_hang());
      lab.let_pass(fmt::format("hang {}", round), hang_for);
    }
    lab.wait_heartbeat_write(lab.node(2));
    EXPECT_GE(longest_heartbeat_gap(lab, lab.node(2), since), hang_for)
        << "hang " << round << " delayed no heartbeat";
  }
  expect_all_alive(lab, before);
  expect_writable(lab);
}

LAB_CASE(
    Disk, PathBackAfterTheFenceIsTooLate, OnStack("o2cb"), Nightly(), WithoutUmount(),
    Guards(
        "the audit reports writes of a fenced node that reach the disk after its recovery, which no kernel prevents")) {
  lab.expect_audit("no_write_after_fence", "node2 wrote to shared0 after node");
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(5, 30s);
  lab.wait_heartbeat_write(lab.node(2));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const size_t before = lab.events().position();
  DiskPath& path = lab.cluster().path(2);
  path.hang();
  fence.wait();
  wait_replayed(lab, 2, before, recovery_latest(lab));
  expect_not_declared_dead(lab, {1, 3}, before);
  path.release();
}

LAB_CASE(
    Disk, PathThatFlapsAndThenStaysAwayFences, OnStack("o2cb"), Nightly(),
    Guards(
        "a disk path that recovers restarts the write timeout, so the node fences itself a full timeout after its last heartbeat write")) {
  for (int round = 1; round <= 2; ++round) {
    lab.wait_heartbeat_write(lab.node(2));
    const Undo hung = lab.fault_disk(lab.node(2), disk_hang());
    lab.let_pass(fmt::format("hang {}", round), lab.topology().write_timeout() - 2500ms);
  }
  lab.wait_heartbeat_write(lab.node(2));
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo hung = lab.fault_disk(lab.node(2), disk_hang());
  fence.wait();
  expect_writable(lab);
}

LAB_CASE(
    Disk, OneOfTwoVolumesHangs, OnStack("o2cb"), Nightly(), Volumes(2),
    Guards("a node fences itself when one of its two volumes hangs, and the others keep working on both")) {
  lab.wait_heartbeat_write(lab.node(2), 1);
  auto fence = lab.expect_fence(lab.node(2), Cause::disk_timeout, disk_timeout_window(lab));
  const Undo hung = lab.fault_disk(lab.node(2), disk_hang().of_volume(1));
  fence.wait();
  for (const int volume : {0, 1}) expect_writable(lab, lab.survivors(), volume);
}

LAB_CASE(Disk, CrawlingDataLeavesHeartbeatAlone, Nightly(),
         Guards("a node whose data rate is limited to 64 KiB/s keeps writing, and no node is fenced")) {
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(5, 30s);
  const TimePoint since = Clock::now();
  const size_t position = lab.events().position();
  const int64_t before = writer->acknowledged();
  {
    const Undo slow = lab.fault_disk(lab.node(2), disk_rate(64 << 10).but_heartbeat());
    lab.let_pass("data I/O of node 2 is slow", 5 * Topology::heartbeat_period);
  }
  const TimePoint until = Clock::now();
  const int64_t records_while_slow = writer->acknowledged() - before;
  EXPECT_GT(records_while_slow, 0) << "the writer made no progress";
  writer->wait_for(10, 30s);
  writer->stop();
  expect_all_alive(lab, position);
  EXPECT_EQ(count_slow_heartbeats(lab, lab.node(2), since, 3s), 0) << "heartbeat was slow as well";
  DiskLog log(lab.cluster().path(2).log_file());
  log.refresh();
  uint64_t bytes = 0;
  for (const DiskRequest& request : log.requests())
    if (request.at >= since && request.done() && *request.finished <= until &&
        !lab.heartbeat_region().slot_of(request.offset))
      bytes += request.length;
  EXPECT_LE(static_cast<double>(bytes), (64 << 10) * (to_seconds(until - since) + 1))
      << "the rate limit had no effect";
  lab.check_appended(lab.node(1), *writer);
}

}  // namespace disk_cases
}  // namespace o2lab
