// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for recovery in special situations: deleted files that are still open, a recovering node that dies or
// freezes, and a lock master that dies.
#include <gtest/gtest.h>

#include "disk_case.h"
#include "judge/audits/audit_checks.h"
#include "judge/failure/finding_id.h"
#include "recovery_case.h"

namespace o2lab {
namespace recovery_cases {

/// A file that node `deleted_by` deletes while the nodes `open_on` have it open. Its space must be freed
/// after the last close.
class DeletedOpenFile {
 public:
  DeletedOpenFile(Lab& lab, const std::string& file, const NodeSet& open_on, int deleted_by) : lab_(lab) {
    lab.node(deleted_by).sh(fmt::format("dd if=/dev/zero of={} bs=1M count=4 conv=fsync status=none", file));
    for (const int node : open_on) {
      RemoteProcess& opener =
          *(openers_[node] = lab.node(node).start(fmt::format("exec 9<{} && echo open && read end", file)));
      lab.wait_until(fmt::format("{} to be open on node {}", file, node), 30s, [&] {
        return PredicateResult{!opener.lines().empty(), "it is not"};
      });
    }
    lab.node(deleted_by).sh(fmt::format("rm {} && sync", file));
  }
  /// Closes the file on all surviving nodes.
  void close() {
    for (const Node* node : lab_.survivors())
      if (const auto opener = openers_.find(node->number()); opener != openers_.end()) {
        opener->second->write("\n");
        opener->second->wait(Deadline::in(30s)).check();
      }
  }

 private:
  Lab& lab_;
  /// the processes that keep the file open, by node number
  std::map<int, std::unique_ptr<RemoteProcess>> openers_;
};

/// Kills node 3 while a deleted file is open, and waits for the recovery. The audit after the case reports
/// space that was not freed.
void kill_node_while_deleted_file_is_open(Lab& lab, const NodeSet& open_on, int deleted_by) {
  DeletedOpenFile file(lab, "/mnt/deleted", open_on, deleted_by);
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  wait_replayed(lab, 3, before, recovery_latest(lab) + 30s);
  file.close();
}

LAB_CASE(Recovery, FileDeletedAndOpenOnTheDeadNode, AnyShape("sparse"), OnFileSystem("ocfs2"),
         Guards("the space of a file that a dead node had deleted but still held open is freed")) {
  kill_node_while_deleted_file_is_open(lab, {3}, 3);
}

LAB_CASE(
    Recovery, FileDeletedOnTheDeadNodeAndOpenOnAnother, AnyShape(), OnFileSystem("ocfs2"), Nightly(),
    Guards(
        "the space of a file deleted by a dead node is freed once the survivor that has it open closes it")) {
  kill_node_while_deleted_file_is_open(lab, {1}, 3);
}

LAB_CASE(Recovery, FileOpenOnTheDeadNodeAndDeletedOnAnother, AnyShape(), OnFileSystem("ocfs2"), Nightly(),
         Guards("the space of a file that a survivor deleted, and only the dead node had open, is freed")) {
  kill_node_while_deleted_file_is_open(lab, {3}, 1);
}

LAB_CASE(
    Recovery, DeletedFileOpenOnTheDeadNodeAndOnAnother, AnyShape(), OnFileSystem("ocfs2"),
    Guards(
        "the space of a deleted file, open on a dead node and on a survivor, is freed once the survivor closes it")) {
  kill_node_while_deleted_file_is_open(lab, {1, 3}, 3);
}

// The orphan is in the slot of the node that has deleted the file, which has nothing to replay.
LAB_CASE(
    Recovery, FileOpenOnTheDeadNodeAndDeletedOnOneThatHasLeft, AnyShape(), OnFileSystem("ocfs2"), Nightly(),
    Guards(
        "the space of a file that only the dead node had open is freed, also if the node that deleted it has unmounted")) {
  const DeletedOpenFile file(lab, "/mnt/deleted", {3}, 2);
  lab.stack().umount(lab.node(2));
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  wait_replayed(lab, 3, before, recovery_latest(lab) + 30s);
  // A mount of node 2 or 3 would delete the orphan too, so this check comes before the audits.
  lab.wait_until("node 1 to delete the orphan", 30s, [&] {
    lab.node(1).sh("sync");
    const std::string orphans = list_orphan_inodes(lab.cluster().disk(0).path());
    return PredicateResult{orphans.empty(), kOrphansHeading + orphans};
  });
}

LAB_CASE(
    Recovery, DeletedFilesOfADeadNodeWhoseRecoveryDies, AnyShape(), OnStack("o2cb"), Nightly(),
    Guards("the space of deleted files is freed when the node that recovers their dead owner dies as well")) {
  std::vector<DeletedOpenFile> files;
  for (const int node : {1, 2, 3})
    files.emplace_back(lab, fmt::format("/mnt/deleted{}", node), NodeSet{node}, node);
  HeldReplay replay(lab);
  lab.step("kill the replaying node");
  lab.kill(replay.replaying_node());
  replay.release_writes(replay.other_survivor());
  replay.expect_other_recovers_both();
  for (DeletedOpenFile& file : files) file.close();
}

// This case can also pass on a kernel that has the bug, if o2dlm's recovery thread happens to poll soon after
// the node's death.
LAB_CASE(
    Recovery, BeginsAndEndsAtOnce, OnStack("o2cb"), FromPart("00"),
    Guards(
        "recovery starts as soon as a node is declared dead, without waiting for the DLM's next five-second poll")) {
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  const Event known = lab.wait_event("a survivor to evict node 3", before, lab.topology().dead_latest() + 10s,
                                     line_of(0, "has evicted node 3"));
  // The journal is replayed after DLM recovery.
  const Event replays = lab.wait_event("a survivor to replay the journal of node 3", before, 30s,
                                       line_of(0, "Begin replay journal (node 3"));
  lab.interval("death known to the replay of the journal", replays.at - known.at, within(4s));
}

LAB_CASE(
    Recovery, TwoOfANodeAskADyingMasterForTheLock, OnStack("o2cb"), Nodes(2), Part("00"),
    Guards("when the master of a lock dies, two processes on one node that wait for it both get the lock")) {
  // The first node that requests a lock becomes its master.
  lab.node(1).sh("flock /mnt/lock true");
  Node& node = lab.node(2);
  std::vector<std::unique_ptr<RemoteProcess>> processes;
  for (int i = 0; i < 2; ++i)
    processes.push_back(
        node.start("exec 9>/mnt/lock; flock 9 && flock -u 9 && echo had it && read go && flock 9"));
  for (const auto& process : processes)
    lab.wait_until("both processes to have held the lock", 30s, [&] {
      return PredicateResult{!process->lines().empty(), "one still waits"};
    });
  const Undo paused = lab.pause(lab.node(1));
  for (const auto& process : processes) process->write("\n");
  lab.wait_until("both processes to request the lock again", 10s, [&] {
    const std::string seen = node.sh("cat /proc/[0-9]*/stack | grep -c dlmconvert_remote || true");
    return PredicateResult{seen == "2\n", seen};
  });
  lab.kill(lab.node(1));
  for (const auto& process : processes) process->wait(Deadline::in(recovery_latest(lab) + 30s)).check();
}

LAB_CASE(
    Recovery, RequestsBetweenSurvivorsOutliveADeath, AnyShape(), OnStack("dlm"), Nightly(),
    Guards(
        "lock requests that are on their way from one survivor to another when a third node dies are granted")) {
  // Each flock is a new resource, and node 1 has the directory entries of a third of them.
  Node& node = lab.node(2);
  node.sh("cd /mnt && seq 24 | xargs touch && sync");
  Undo dropped = lab.degrade({2}, {1}, {.drop = true, .match = LinkPolicy::Match::tcp_port});
  const auto lockers = node.start("cd /mnt && seq 24 | xargs -P 24 -I{} flock {} true");
  // While node 3 still answers, only node 1 can keep a request waiting.
  std::string waiting;
  TimePoint since = Clock::now();
  lab.wait_until("requests to wait for node 1", 60s, [&] {
    const std::string now = node.sh("grep -l '^flock$' /proc/[0-9]*/comm 2>/dev/null; :");
    if (std::exchange(waiting, now) != now) since = Clock::now();
    return PredicateResult{!now.empty() && Clock::now() - since >= 1s, "these wait: " + now};
  });
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  lab.wait_event("node 1 to begin the recovery", before, recovery_latest(lab) + 30s,
                 line_of(1, "remove member"));
  dropped.now();
  lockers->wait(Deadline::in(recovery_latest(lab) + 60s)).check();
}

LAB_CASE(
    Recovery, KilledInTheMiddleOfAReplay, AnyShape(), OnStack("o2cb"), Nightly(),
    Guards(
        "when a node dies while it replays a journal, the last node replays both journals, and no acknowledged write is lost")) {
  HeldReplay replay(lab);
  lab.step("kill the replaying node");
  lab.kill(replay.replaying_node());
  replay.release_writes(replay.other_survivor());
  replay.expect_other_recovers_both();
}

LAB_CASE(
    Recovery, StoppedInTheMiddleOfAReplay, OnFileSystem("ocfs2"), Nightly(),
    Guards(
        "a node frozen for less than its dead time during a journal replay is not declared dead, and completes the replay")) {
  HeldReplay replay(lab);
  const bool has_heartbeat = lab.has_disk_heartbeat();
  if (has_heartbeat) lab.wait_heartbeat_write(replay.replaying_node());
  const Duration pause = has_heartbeat ? max_undetected_pause(lab) : lab.stack().bounds().harmless_pause;
  const size_t before = lab.events().position();
  const TimePoint since = Clock::now();
  {
    // lab.pause() would wait for the held disk requests, so the node gets no CPU time instead.
    const Undo stopped = lab.slow_cpu(replay.replaying_node(), 0);
    lab.let_pass("the replaying node is frozen", pause);
  }
  if (has_heartbeat) {
    lab.wait_heartbeat_write(replay.replaying_node());
    EXPECT_GE(longest_heartbeat_gap(lab, replay.replaying_node(), since), pause)
        << "the replaying node was not frozen";
  }
  replay.expect_replay_completes();
  expect_not_declared_dead(lab, {1, 2}, before);
}

LAB_CASE(
    Recovery, MasterDiesWhileItHandsOverItsLocks, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "when a lock's master dies while migrating it, the holder keeps the lock and the waiting node gets it next")) {
  // Node 1 mounts last, so that it is the master of few locks. It requests this lock first, so that it
  // becomes the master of this one.
  for (const int node : {2, 3, 1}) lab.o2cb().mount(lab.node(node));
  auto first = lab.lock(lab.node(1), "/mnt/lock");
  first->wait_granted(30s);
  auto held = lab.lock(lab.node(2), "/mnt/lock");
  first.reset();
  held->wait_granted(30s);
  auto wanted = lab.lock(lab.node(3), "/mnt/lock");
  const auto work = lab.append(lab.node(3), "/mnt/log3");
  const std::string state = "/sys/kernel/debug/o2dlm/" + lab.o2cb().uuid();
  // In o2dlm's debugfs output, the names of flock(2) lock resources begin with F, and the field "mas" is the
  // current lock master.
  const auto migrating = [&] {
    return lab.node(1).run(fmt::format("grep '^F.*MIG.*mas=  1' {}/mle_state", state));
  };

  // The delay makes the migration last long enough to be observed, and stays below the idle timeout. It also
  // applies to each lock that the unmount drops before the migration, so it must not grow with that timeout.
  const Duration delay = std::min<Duration>(1s, lab.topology().idle_timeout / 4);
  const Undo slow = lab.degrade({1}, {2, 3}, {.delay = delay, .match = LinkPolicy::Match::tcp_port});
  const auto leaving = lab.node(1).start("umount -i /mnt");
  lab.wait_until("node 1 to migrate the lock", 180s, [&] {
    const CommandResult seen = migrating();
    return PredicateResult{seen.ok() || !leaving->running(), seen.out};
  });
  const Undo cut = lab.cut({1}, {2, 3}).may_miss();  // stops the migration halfway
  ASSERT_TRUE(migrating().ok()) << "too late: the lock has been migrated";
  ASSERT_TRUE(leaving->running());
  lab.step("kill node 1");
  lab.kill(lab.node(1));
  EXPECT_EQ(lab.survivors().size(), 2u) << "node 1 was not killed";
  lab.o2cb().wait_domain(lab.nodes({2, 3}), {2, 3}, Deadline::in(recovery_latest(lab) + 30s));

  work->wait_for(10, 60s);
  EXPECT_FALSE(wanted->granted()) << "node 3 has the lock that node 2 holds";
  held.reset();
  wanted->wait_granted(30s);
  held = lab.lock(lab.node(2), "/mnt/lock");
  work->wait_for(10, 60s);
  EXPECT_FALSE(held->granted()) << "node 2 has the lock that node 3 holds";
  wanted.reset();
  held->wait_granted(30s);
  work->stop();
  lab.check_appended(lab.node(2), *work);
}

}  // namespace recovery_cases
}  // namespace o2lab
