// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which the host kills nodes. The other nodes must recover them, and no acknowledged write may be
// lost.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "caseapi/triggers.h"
#include "comes_back.h"
#include "mount_case.h"
#include "quorum_row.h"

namespace o2lab {
namespace failover_cases {

LAB_CASE(
    Failover, DirtyJournalIsReplayedAndLocksAreGranted, AnyShape(),
    Guards(
        "after a node dies with a dirty journal, every acknowledged write is there and its locks are granted to others")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto other = lab.append(lab.node(1), "/mnt/log1");
  FailoverLock lock(lab, 3, 2);
  writer->wait_for(50, 60s);
  EXPECT_FALSE(lock.granted()) << "node 2 has the lock that node 3 holds";
  lab.step("kill node 3");
  const TimePoint killed = lab.kill(lab.node(3));
  lock.expect_granted(killed, between(lab.stack().bounds().dead_earliest - 500ms, recovery_latest(lab)));
  other->wait_for(20, 30s);
  lab.interval("longest stall of the writer on node1", other->longest_stall(killed),
               within(recovery_latest(lab)));
  other->stop();
  lab.check_appended(lab.node(1), *writer);
  lab.check_appended(lab.node(2), *other);
}

/// A scenario in which nodes 1 and 2 use the volume while node 3 is blocked in the middle of its mount.
class ThirdNodeBlockedInMount {
 public:
  explicit ThirdNodeBlockedInMount(Lab& lab) : lab_(lab) {
    for (const int node : {1, 2}) lab.stack().mount(lab.node(node));
    writer_ = lab.append(lab.node(2), "/mnt/log2");
    writer_->wait_for(5, 30s);
    const size_t before = lab.events().position();
    mount_ = std::make_unique<HeldMount>(lab, lab.node(3));
    wait_joined(lab, 1, 3, before, 60s);
    mount_->wait_held();
  }
  /// Waits until the DLM domain consists of only nodes 1 and 2.
  void wait_evicted() {
    lab_.stack().wait_members(lab_.nodes({1, 2}), {1, 2}, Deadline::in(recovery_latest(lab_) + 10s));
  }
  void expect_writer_continues() {
    writer_->wait_for(10, 30s);
    writer_->stop();
    lab_.check_appended(lab_.node(1), *writer_);
  }

 private:
  Lab& lab_;
  std::unique_ptr<Appender> writer_;
  std::unique_ptr<HeldMount> mount_;
};

LAB_CASE(Failover, CutOffDuringItsOwnMount, OnFileSystem("ocfs2"), Nightly(), Until(Ready::heartbeat),
         Guards("a node that is cut off from the others during its mount is fenced, and they keep working")) {
  ThirdNodeBlockedInMount third(lab);
  if (lab.has_o2cb()) {
    QuorumExpectation quorum(lab, verdicts_after_split({3}, {1, 2}));
    const Undo cut = lab.cut({3}, {1, 2});
    quorum.verify();
  } else {
    auto fence = expect_isolated_node_fenced(lab, lab.node(3));
    const Undo cut = lab.cut({3}, {1, 2});
    fence.wait();
  }
  third.wait_evicted();
  third.expect_writer_continues();
}

LAB_CASE(Failover, KilledDuringItsOwnMount, AnyShape(), OnFileSystem("ocfs2"), Until(Ready::heartbeat),
         Guards("when a node dies during its mount, the others keep working on the volume")) {
  ThirdNodeBlockedInMount third(lab);
  lab.step("kill node 3 while it mounts");
  const TimePoint killed = lab.kill(lab.node(3));
  third.wait_evicted();
  lab.interval("kill to a domain without node3", Clock::now() - killed, within(recovery_latest(lab)));
  third.expect_writer_continues();
}

LAB_CASE(
    Failover, KilledInTheMiddleOfItsJoin, AnyShape("reversed"), OnStack("o2cb"), Nodes(2),
    Guards(
        "a lock domain admits nodes again after one has died between its request to join and its confirmation")) {
  Node& victim = lab.node(2);
  lab.stack().umount(victim);
  const TriggeredFault death = lab.kill_at(before_message("ASSERT_JOINED").from(2), NodeRole::sender());
  const auto mounting = lab.stack().begin_mount(victim);
  ASSERT_EQ(death.wait(60s), 2);
  lab.o2cb().wait_live({&lab.node(1)}, {1}, Deadline::in(recovery_latest(lab) + 30s));
  restart_and_mount(lab, 2);
  lab.stack().wait_members(lab.nodes(), {1, 2}, Deadline::in(30s));
  expect_writable(lab);
}

LAB_CASE(
    Failover, KilledTwiceInARow, AnyShape(), Nightly(),
    Guards("a node that dies again right after rejoining is recovered again, under the same node number")) {
  for (const int round : {1, 2}) {
    const auto writer = lab.append(lab.node(3), fmt::format("/mnt/log3-{}", round));
    writer->wait_for(20, 60s);
    lab.step(fmt::format("kill {} of 2", round));
    lab.kill(lab.node(3));
    lab.stack().wait_members(lab.nodes({1, 2}), {1, 2}, Deadline::in(recovery_latest(lab) + 10s));
    lab.check_appended(lab.node(1), *writer);
    if (round == 2) break;
    lab.restart(lab.node(3));
    lab.stack().mount(lab.node(3));
    lab.stack().wait_members(lab.nodes(), {1, 2, 3}, Deadline::in(30s));
  }
}

LAB_CASE(
    Failover, BothVolumesOfTheDeadAreReplayed, Nightly(), Volumes(2),
    Guards(
        "when a node dies with two volumes mounted, both journals are replayed and no acknowledged write is lost")) {
  std::vector<std::unique_ptr<Appender>> writers;
  for (const int volume : {0, 1}) {
    writers.push_back(lab.append(lab.node(3), o2cb_script::mount_point(volume) + "/log3"));
    writers.back()->wait_for(20, 60s);
  }
  lab.step("kill node 3");
  lab.kill(lab.node(3));
  for (const int volume : {0, 1}) {
    lab.stack().wait_members(lab.nodes({1, 2}), {1, 2}, Deadline::in(recovery_latest(lab)), volume);
    expect_writable(lab, lab.survivors(), volume);
    lab.check_appended(lab.node(volume + 1), *writers[static_cast<size_t>(volume)]);
  }
}

LAB_CASE(
    Failover, TwoOfFiveKilledAtOnce, AnyShape(), Nodes(5),
    Guards(
        "when two of five nodes die at once, the others recover both without losing an acknowledged write")) {
  two_of_five_die(lab, recovery_latest(lab) + 20s, recovery_latest(lab) + 8s, [] {});
}

}  // namespace failover_cases
}  // namespace o2lab
