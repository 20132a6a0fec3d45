// SPDX-License-Identifier: GPL-2.0-or-later
// Failover cases in user mode, where nodes join, die and leave as userspace creates and removes membership
// links.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace failover_user_cases {

/// The timeout for DLM and journal recovery after a link is removed. Recovery takes 1 to 3 s, and longer on a
/// loaded host.
constexpr Duration kRecoveryTimeout = 30s;

void wait_for_console_line(Lab& lab, int node, const std::string& what, size_t position,
                           const std::string& text) {
  lab.wait_event(fmt::format("node {} to say {}", node, what), position, 10s, line_of(node, text));
}

LAB_CASE(
    FailoverUser, KilledOfTwoIsRecoveredWhenItsLinkGoes, AnyShape("reversed"), Nodes(2), UserMode(),
    Part("10"),
    Guards(
        "in user mode, a dead node is recovered only when its link is removed, and no acknowledged write is lost")) {
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  const auto held = lab.lock(lab.node(2), "/mnt/lock");
  held->wait_granted(30s);
  const auto wanted = lab.lock(lab.node(1), "/mnt/lock");
  writer->wait_for(30, 90s);
  lab.step("kill node 2");
  lab.kill(lab.node(2));
  lab.let_pass("no recovery while the link of node 2 exists", 5s);
  EXPECT_FALSE(wanted->granted());
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(1)), (NodeSet{1, 2}));
  const TimePoint removed = Clock::now();
  remove_links_of(lab, 2);
  wanted->wait_granted(kRecoveryTimeout);
  lab.interval("link removed to the dead node's lock granted", wanted->granted_at() - removed,
               within(kRecoveryTimeout));
  lab.o2cb().wait_domain(lab.nodes({1}), {1}, Deadline::in(kRecoveryTimeout));
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    FailoverUser, KilledOfThreeIsRecoveredAndComesBack, UserMode(), Part("10"),
    Guards(
        "in user mode, two survivors replay the journal of a dead third node, keep working, and it can rejoin")) {
  const auto dying = lab.append(lab.node(3), "/mnt/log3");
  const auto survivor = lab.append(lab.node(1), "/mnt/log1");
  dying->wait_for(30, 90s);
  survivor->wait_for(5, 60s);
  lab.step("kill node 3");
  const TimePoint killed = lab.kill(lab.node(3));
  const size_t before = lab.events().position();
  remove_links_of(lab, 3);
  lab.o2cb().wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(kRecoveryTimeout));
  survivor->wait_for(20, 60s);
  lab.interval("longest stall of the writer on node1", survivor->longest_stall(killed),
               within(kRecoveryTimeout));
  lab.check_appended(lab.node(1), *dying);
  lab.check_appended(lab.node(2), *dying);
  lab.wait_event("a survivor to replay the journal of node 3", before, 10s,
                 line_of(0, "Begin replay journal (node 3"));
  lab.step("restart node 3");
  lab.restart(lab.node(3));
  on_each(lab.nodes({1, 2}), [&](Node& node) {
    EXPECT_EQ(lab.region(node, lab.o2cb().uuid()).link(3),
              fmt::format("ok, {} 3 up, global 3 up", lab.o2cb().uuid()));
  });
  lab.o2cb().start_heartbeat(lab.node(3));
  lab.o2cb().mount(lab.node(3));
  lab.o2cb().wait_domain(lab.nodes(), {1, 2, 3}, Deadline::in(kRecoveryTimeout));
  survivor->stop();
  lab.check_appended(lab.node(3), *survivor);
}

/// Starts a process that takes new cluster locks as fast as possible, by creating files in a directory that
/// all nodes read.
std::unique_ptr<RemoteProcess> start_lock_heavy_workload(Node& node) {
  return node.start(fmt::format(
      "mkdir -p /mnt/new && i=0; while :; do i=$((i + 1)); : > /mnt/new/{0}-$i && ls /mnt/new > /dev/null; done",
      node.name()));
}

/// Kills node 3 under load. The membership link of node 3 is removed on the survivor `first` after 10 s, and
/// on the survivor `second` after a further `delay`.
void remove_dead_member_on_one_survivor_at_a_time(Lab& lab, int first, int second, Duration delay) {
  const auto dying = lab.append(lab.node(3), "/mnt/log3");
  const auto survivor = lab.append(lab.node(second), "/mnt/log");
  dying->wait_for(30, 90s);
  survivor->wait_for(5, 60s);
  std::vector<std::unique_ptr<RemoteProcess>> busy;
  for (Node* node : lab.nodes()) busy.push_back(start_lock_heavy_workload(*node));
  lab.let_pass("all nodes take locks", 3s);
  lab.step("kill node 3");
  lab.kill(lab.node(3));
  // Every new lock now waits for the dead node to reply to a master request.
  lab.let_pass("new locks wait for the dead node", 10s);
  for (const int node : {first, second}) {
    if (node == second) lab.let_pass("only one survivor knows of the death", delay);
    EXPECT_EQ(lab.region(lab.node(node), lab.o2cb().uuid()).unlink(3),
              fmt::format("ok, {0} 3 down, global 3 down", lab.o2cb().uuid()));
  }
  lab.o2cb().wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(kRecoveryTimeout));
  survivor->wait_for(20, 60s);
  busy.clear();
  survivor->stop();
  for (const int node : {1, 2}) {
    lab.check_appended(lab.node(node), *dying);
    lab.check_appended(lab.node(node), *survivor);
  }
}

LAB_CASE(
    FailoverUser, DeathIsHeardFirstByTheLowest, UserMode(), Part("10"), Nightly(),
    Guards(
        "recovery completes and no lock hangs when the lowest node learns of a death 3 s before the other survivor")) {
  remove_dead_member_on_one_survivor_at_a_time(lab, 1, 2, 3s);
}

LAB_CASE(
    FailoverUser, DeathIsHeardLastByTheLowest, UserMode(), Part("10"), Nightly(),
    Guards(
        "recovery completes and no lock hangs when the lowest node learns of a death 3 s after the other survivor")) {
  remove_dead_member_on_one_survivor_at_a_time(lab, 2, 1, 3s);
}

LAB_CASE(
    FailoverUser, TwoOfFiveAreRecoveredAsTheirLinksGo, Nodes(5), UserMode(), Part("10"), Nightly(),
    Guards(
        "in user mode, two of five nodes that die at once are recovered as their links are removed, without losing acknowledged writes")) {
  two_of_five_die(lab, kRecoveryTimeout, kRecoveryTimeout, [&] {
    for (const int dead : {4, 5}) remove_links_of(lab, dead);
  });
}

LAB_CASE(
    FailoverUser, LeavesInOrderAndJoinsAgain, Nodes(2), UserMode(), Part("10"),
    Guards(
        "in user mode, a node that unmounts and then removes its links and region leaves without a recovery, and can rejoin")) {
  const std::string uuid = lab.o2cb().uuid();
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 60s);
  lab.o2cb().umount(lab.node(2));
  UserRegion region = lab.region(lab.node(2), uuid);
  EXPECT_EQ(region.unlink(2), fmt::format("ok, {0} 2 down, global 2 down", uuid));
  EXPECT_EQ(region.unlink(1), fmt::format("ok, {0} 1 down, global 1 down", uuid));
  EXPECT_EQ(region.remove(), "ok");
  UserRegion other = lab.region(lab.node(1), uuid);
  EXPECT_EQ(other.unlink(2), fmt::format("ok, {0} 2 down, global 2 down", uuid));
  lab.o2cb().wait_domain(lab.nodes({1}), {1}, Deadline::in(kRecoveryTimeout));
  writer->wait_for(5, 60s);
  lab.step("node 2 rejoins");
  EXPECT_EQ(other.link(2), fmt::format("ok, {0} 2 up, global 2 up", uuid));
  lab.o2cb().start_heartbeat(lab.node(2));
  lab.o2cb().mount(lab.node(2));
  lab.o2cb().wait_domain(lab.nodes(), {1, 2}, Deadline::in(kRecoveryTimeout));
  writer->stop();
  lab.check_appended(lab.node(2), *writer);
}

LAB_CASE(
    FailoverUser, MountNeedsTheOwnNodeInItsRegion, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "in user mode, a mount fails at once and names the region unless that region exists and links the local node")) {
  const std::string uuid = lab.o2cb().uuid();
  Node& first = lab.node(1);
  UserRegion region = lab.region(first, uuid);
  first.sh("mkdir -p /mnt");
  const auto expect_mount_refused = [&](const char* state) {
    const size_t before = lab.events().position();
    const TimePoint start = Clock::now();
    const std::string result = try_mount_volume(lab, first);
    EXPECT_NE(result.rfind("ok", 0), 0u) << state << ": " << result;
    lab.interval(fmt::format("mount with {} to its failure", state), Clock::now() - start, within(10s));
    wait_for_console_line(lab, 1, "which region the mount needs", before, uuid);
    EXPECT_EQ(lab.o2cb().domain_nodes(first), NodeSet{}) << state;
  };
  expect_mount_refused("no region");
  ASSERT_EQ(region.make(), "ok");
  expect_mount_refused("an empty region");
  ASSERT_EQ(region.link(2), fmt::format("ok, {} 2 up, global 2 up", uuid));
  expect_mount_refused("a region without the own node");
  ASSERT_EQ(region.unlink(2), fmt::format("ok, {} 2 down, global 2 down", uuid));
  UserRegion elsewhere = lab.region(first, "ELSEWHERE");
  ASSERT_EQ(elsewhere.make(), "ok");
  ASSERT_EQ(elsewhere.link(1), "ok, ELSEWHERE 1 up, global 1 up");
  expect_mount_refused("the own node in another region only");
  lab.step("link the own node, and mount");
  ASSERT_EQ(region.link(1), fmt::format("ok, {} 1 up", uuid));
  EXPECT_EQ(try_mount_volume(lab, first), "ok");
}

LAB_CASE(
    FailoverUser, OwnLinkFirstDoesNoHarmBeforeTheMount, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards("in user mode, membership links can be made in any order if all of them exist before the mount")) {
  const std::string uuid = lab.o2cb().uuid();
  on_each(lab.nodes(), [&](Node& node) {
    UserRegion region = lab.region(node, uuid);
    EXPECT_EQ(region.make(), "ok");
    for (const int number : {node.number(), 3 - node.number()})
      EXPECT_EQ(region.link(number), fmt::format("ok, {0} {1} up, global {1} up", uuid, number));
  });
  lab.o2cb().mount(lab.node(1));
  lab.o2cb().mount(lab.node(2));
  lab.o2cb().wait_domain(lab.nodes(), {1, 2}, Deadline::in(kRecoveryTimeout));
}

LAB_CASE(
    FailoverUser, MountWithoutAConnectionNamesTheNode, Nightly(), Nodes(2), Until(Ready::o2cb), UserMode(),
    Part("10"),
    Guards(
        "in user mode, a mount fails with ENOTCONN and names the member that does not link the mounting node")) {
  const std::string uuid = lab.o2cb().uuid();
  UserRegion first = lab.region(lab.node(1), uuid);
  ASSERT_EQ(first.make(), "ok");
  ASSERT_EQ(first.link(1), fmt::format("ok, {0} 1 up, global 1 up", uuid));
  lab.o2cb().mount(lab.node(1));
  lab.o2cb().start_heartbeat(lab.node(2));
  lab.node(2).sh("mkdir -p /mnt");
  const size_t before = lab.events().position();
  const TimePoint start = Clock::now();
  EXPECT_EQ(try_mount_volume(lab, lab.node(2)), "ENOTCONN");
  // o2cb_cluster_check() polls once per second, sixty times.
  lab.interval("mount to ENOTCONN", Clock::now() - start, between(58s, 80s));
  wait_for_console_line(lab, 2, "which node is not connected", before, "could not connect to nodes: 1");
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(1)), NodeSet{1});
  lab.step("link node 2 on node 1, and mount");
  EXPECT_EQ(first.link(2), fmt::format("ok, {0} 2 up, global 2 up", uuid));
  lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(lab.topology().idle_timeout + 10s));
  EXPECT_EQ(try_mount_volume(lab, lab.node(2)), "ok");
}

LAB_CASE(
    FailoverUser, WhatAMountDependsOnStays, Nodes(1), UserMode(), Part("10"),
    Guards(
        "in user mode, the region, the node directory and the local flag of a mounted node cannot be removed before umount")) {
  const std::string uuid = lab.o2cb().uuid();
  const std::string node = o2cb_script::cluster_dir(lab.topology()) + "/node/node1";
  ConfigCalls calls = lab.calls(lab.node(1));
  UserRegion region = lab.region(lab.node(1), uuid);
  EXPECT_EQ(region.remove(), "EBUSY");
  EXPECT_EQ(calls.rmdir(node), "EBUSY");
  EXPECT_EQ(calls.write(node + "/local", "0"), "EBUSY");
  EXPECT_EQ(calls.write(o2cb_script::kHeartbeatMode, "disk"), "EBUSY");
  EXPECT_EQ(region.links(), "node1");
  lab.o2cb().umount(lab.node(1));
  EXPECT_EQ(region.remove(), "ENOTEMPTY");
  EXPECT_EQ(region.unlink(1), fmt::format("ok, {0} 1 down, global 1 down", uuid))
      << "nothing is mounted, so no fence";
  EXPECT_EQ(region.remove(), "ok");
}

LAB_CASE(
    FailoverUser, QuorumIsNotTheKernelsBusiness, Nightly(), UserMode(), Part("10"),
    Guards(
        "in user mode, a node that loses its connections does not fence itself, and resumes work once reconnected")) {
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 60s);
  {
    const Undo cut = lab.cut({3}, {1, 2});
    lab.let_pass("time for a quorum decision", lab.topology().quorum_decision_latest() + 5s);
  }
  EXPECT_EQ(lab.survivors().size(), 3u);
  lab.o2cb().wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(60s));
  writer->wait_for(5, 60s);
  writer->stop();
  lab.check_appended(lab.node(3), *writer);
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(3)), (NodeSet{1, 2, 3}));
}

LAB_CASE(
    FailoverUser, DownBeforeFencingCorrupts, Nodes(2), UserMode(), Part("10"), WithoutUmount(),
    Guards(
        "negative control: removing the link of a running node that is cut off replays a journal that is in use, which the audit reports")) {
  lab.expect_audit("no_write_after_fence", "node2 wrote to shared0 after node1");
  const std::string uuid = lab.o2cb().uuid();
  const auto writer = lab.append(lab.node(2), "/mnt/log2");
  writer->wait_for(10, 60s);
  // The network is cut first, because a node that learns of its eviction fences itself.
  const Undo cut = lab.cut({1}, {2});
  const size_t before = lab.events().position();
  EXPECT_EQ(lab.region(lab.node(1), uuid).unlink(2), fmt::format("ok, {0} 2 down, global 2 down", uuid));
  lab.wait_event("node 1 to replay the journal of the living node 2", before, kRecoveryTimeout,
                 line_of(1, "Begin replay journal (node 2"));
  lab.o2cb().wait_domain(lab.nodes({1}), {1}, Deadline::in(kRecoveryTimeout));
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(2)), (NodeSet{1, 2})) << "node 2 must not notice";
  writer->wait_for(1, 30s);
  EXPECT_EQ(lab.survivors().size(), 2u);
  lab.kill(lab.nodes());
}

}  // namespace failover_user_cases
}  // namespace o2lab
