// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the ways in which a node can die. Each death must be reported with its cause, and the node must
// be recovered.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "mount_case.h"

namespace o2lab {
namespace node_death_cases {

/// Returns the maximum time to detect a death and to recover the DLM domain and the journal, with a margin
/// for a loaded host.
Duration max_time_to_journal_replay(const Lab& lab) {
  return lab.stack().bounds().dead_latest + 30s;
}

/// Calls `kill_node` to kill node 3 while node 3 writes and holds a lock for which node 2 waits. The records
/// of node 3 must survive, and node 2 must get the lock.
void kill_node_and_expect_recovery(Lab& lab, Cause cause, const std::function<void()>& kill_node) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto held = lab.lock(lab.node(3), "/mnt/lock");
  held->wait_granted(30s);
  const auto wanted = lab.lock(lab.node(2), "/mnt/lock");
  writer->wait_for(20, 60s);
  const size_t before = lab.events().position();
  auto death = lab.expect_fence(lab.node(3), cause, within(60s));
  kill_node();
  death.wait();
  wait_replayed(lab, 3, before, max_time_to_journal_replay(lab));
  wanted->wait_granted(30s);
  lab.stack().wait_members(lab.nodes({1, 2}), {1, 2}, Deadline::in(30s));
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    NodeDeath, SysrqCrashIsAPanic,
    Guards(
        "a node that panics is reported as a panic, its journal is replayed and its lock granted to another node")) {
  lab.expect_report(ReportKind::panic, "sysrq triggered crash");
  kill_node_and_expect_recovery(lab, Cause::panic, [&] { lab.crash(lab.node(3)); });
}

LAB_CASE(NodeDeath, NmiIsAPanic, Nightly(),
         Guards("a node that panics on an NMI is reported as a panic and recovered")) {
  lab.expect_report(ReportKind::panic, "NMI: Not continuing");
  kill_node_and_expect_recovery(lab, Cause::panic, [&] { lab.inject_nmi(lab.node(3)); });
}

LAB_CASE(
    NodeDeath, RebootWhileMounted, AnyShape(), Nightly(),
    Guards("a node that reboots with the volume mounted is recovered without losing an acknowledged write")) {
  kill_node_and_expect_recovery(lab, Cause::guest_reboot, [&] { lab.reboot(lab.node(3)); });
}

/// Returns the nodes that hold a slot and the number of dirty journals, as debugfs.ocfs2 reads them from the
/// disk.
std::string slots_and_dirty_journals(Node& node) {
  return node.sh(
      "debugfs.ocfs2 -n -R slotmap /dev/shared0 | tail -n +2 | while read slot number; do\n"
      "  [ -z \"$number\" ] || echo \"node $number\"\n"
      "done | sort\n"
      "for slot in 0000 0001 0002 0003; do\n"
      "  debugfs.ocfs2 -n -R \"stat //journal:$slot\" /dev/shared0\n"
      "done | grep -c 'Journal Flags: Dirty'\n");
}

LAB_CASE(NodeDeath, PowerDownAfterUmount, OnFileSystem("ocfs2"), Nightly(),
         Guards("a node that unmounts and powers off needs no recovery and does not disturb the others")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto survivor = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(20, 60s);
  writer->stop();
  EXPECT_EQ(slots_and_dirty_journals(lab.node(1)), "node 1\nnode 2\nnode 3\n3\n");
  const size_t before = lab.events().position();
  lab.stack().umount(lab.node(3));
  EXPECT_EQ(slots_and_dirty_journals(lab.node(1)), "node 1\nnode 2\n2\n");
  auto death = lab.expect_fence(lab.node(3), Cause::guest_power_off, within(60s));
  lab.power_down(lab.node(3));
  death.wait();
  lab.let_pass("no node may recover node 3", lab.stack().bounds().dead_latest);
  EXPECT_TRUE(lab.events().since(before, line_of(0, "replay journal (node 3")).empty());
  lab.stack().wait_members(lab.nodes({1, 2}), {1, 2}, Deadline::in(30s));
  survivor->wait_for(10, 60s);
  survivor->stop();
  lab.check_appended(lab.node(2), *writer);
}

LAB_CASE(
    NodeDeath, ResetComesBackAtOnce, Nightly(), OnTopology("three-node-idle-first"),
    Guards(
        "a node that is reset and boots at once is recovered and can rejoin, even if no other node noticed its death")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto survivor = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(20, 60s);
  survivor->wait_for(5, 60s);
  const size_t before = lab.events().position();
  const int first_incarnation = lab.node(3).incarnation();
  lab.reset(lab.node(3));
  EXPECT_EQ(lab.node(3).incarnation(), first_incarnation + 1);
  lab.stack().mount(lab.node(3));
  wait_replayed(lab, 3, before, max_time_to_journal_replay(lab));
  lab.stack().wait_members(lab.nodes(), {1, 2, 3}, Deadline::in(60s));
  survivor->wait_for(10, 60s);
  survivor->stop();
  lab.check_appended(lab.node(3), *survivor);
  lab.check_appended(lab.node(3), *writer);
}

LAB_CASE(NodeDeath, LockMasterDiesWhileOthersWait, AnyShape(), Nightly(), Nodes(4),
         Guards("a lock whose master dies is granted to the waiting nodes, one at a time")) {
  // The first node that requests a lock becomes its master (dlm_get_lock_resource() in
  // fs/ocfs2/dlm/dlmmaster.c).
  const auto held = lab.lock(lab.node(4), "/mnt/lock");
  held->wait_granted(30s);
  std::map<int, std::unique_ptr<FileLock>> wanted;
  for (const int node : {1, 2, 3}) wanted[node] = lab.lock(lab.node(node), "/mnt/lock");
  const auto work = lab.append(lab.node(1), "/mnt/log1");
  work->wait_for(5, 60s);
  lab.kill(lab.node(4));
  for (size_t turn = 0; turn < 3; ++turn) {
    std::vector<int> granted;
    lab.wait_until("one of the waiting nodes to get the lock", max_time_to_journal_replay(lab), [&] {
      granted.clear();
      for (const auto& [node, lock] : wanted)
        if (lock->granted()) granted.push_back(node);
      return PredicateResult{!granted.empty(), fmt::format("{} wait", wanted.size())};
    });
    work->wait_for(5, 60s);
    granted.clear();
    for (const auto& [node, lock] : wanted)
      if (lock->granted()) granted.push_back(node);
    ASSERT_EQ(granted.size(), 1u) << "several nodes hold the lock at once";
    wanted.erase(granted.front());
  }
}

LAB_CASE(NodeDeath, TwoOfFiveDieWhileAThirdMounts, OnFileSystem("ocfs2"), Nightly(), Nodes(5),
         Until(Ready::heartbeat),
         Guards("a mount succeeds while two other nodes die at once and are recovered")) {
  for (const int node : {1, 2, 4, 5}) lab.stack().mount(lab.node(node));
  const auto fourth = lab.append(lab.node(4), "/mnt/log4");
  const auto fifth = lab.append(lab.node(5), "/mnt/log5");
  fourth->wait_for(10, 60s);
  fifth->wait_for(10, 60s);
  const size_t before = lab.events().position();
  HeldMount mount(lab, lab.node(3));
  wait_joined(lab, 1, 3, before, 90s);
  mount.wait_held();
  lab.step("kill nodes 4 and 5");
  lab.kill(lab.nodes({4, 5}));
  mount.release(max_time_to_journal_replay(lab) + 120s);
  lab.stack().wait_members(lab.nodes({1, 2, 3}), {1, 2, 3}, Deadline::in(max_time_to_journal_replay(lab)));
  for (const int dead : {4, 5}) wait_replayed(lab, dead, before, max_time_to_journal_replay(lab));
  lab.check_appended(lab.node(3), *fourth);
  lab.check_appended(lab.node(3), *fifth);
}

}  // namespace node_death_cases
}  // namespace o2lab
