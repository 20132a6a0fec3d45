// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which the nodes of one cluster run different kernels, as during an upgrade. Compatible nodes must
// work together, and other nodes must be refused with a reason.
// The cases with unpatched nodes and mmap do not use the debug kernel, because lockdep would report a bug
// that part 00 of the membership patch series fixes.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"
#include "workload/operation_log.h"

namespace o2lab {
namespace mixed_cases {

/// Returns whether the kernel of `node` has the membership patch series, which adds the heartbeat_mode file.
bool has_membership_patches(Node& node) {
  return node.run(std::string("test -e ") + o2cb_script::kHeartbeatMode).ok();
}

void restart_and_mount_o2cb(Lab& lab, Node& node) {
  lab.restart(node);
  lab.o2cb().mount(node);
}

/// Kills the nodes `dead` while all three nodes run a workload. The nodes `survivors` must replay the
/// journals and keep working.
void kill_nodes_under_load(Lab& lab, const NodeSet& dead, const NodeSet& survivors) {
  lab.step(fmt::format("kill nodes {} under load", text_of(dead)));
  HistoryPlan plan;
  plan.directory = fmt::format("/mnt/until-{}-died", *dead.begin());
  // An unpatched kernel returns EINVAL to one of two processes that request the same lock from a dying
  // master.
  for (Node* node : lab.nodes(survivors))
    if (!has_membership_patches(*node)) plan.threads = 1;
  const auto history = lab.history({1, 2, 3}, plan);
  for (const int node : {1, 2, 3}) history->wait_for(node, 20, 120s);
  const size_t before = lab.events().position();
  lab.kill(lab.nodes(dead));
  for (const int node : survivors) history->wait_for(node, 30, recovery_latest(lab) + 90s);
  for (const int node : dead) wait_replayed(lab, node, before, 30s);
  history->stop();
  lab.check_history(*history, lab.nodes(survivors));
}

LAB_CASE(
    Mixed, OldAndNewRecoverEachOther, OnKernel("stock", {"lab"}), KernelOf(2, "@none"), FromPart("09"),
    TakesLong(),
    Guards(
        "nodes with and without the patch series share a volume and recover each other without losing an acknowledged write")) {
  for (Node* node : lab.nodes())
    ASSERT_EQ(has_membership_patches(*node), node->number() != 2) << node->name();
  kill_nodes_under_load(lab, {1, 3}, {2});
  on_each(lab.nodes({1, 3}), [&](Node& node) { restart_and_mount_o2cb(lab, node); });
  lab.o2cb().wait_domain(lab.nodes(), {1, 2, 3}, Deadline::in(30s));
  kill_nodes_under_load(lab, {2}, {1, 3});
}

LAB_CASE(
    Mixed, RollingUpgradeUnderLoad, OnKernel("stock", {"lab"}), KernelOf(1, "@none"), KernelOf(2, "@none"),
    KernelOf(3, "@none"), FromPart("09"), Nightly(),
    Guards(
        "nodes can be upgraded to the patch series one by one under load without losing an acknowledged write")) {
  for (Node* node : lab.nodes()) {
    lab.step("upgrade " + node->name());
    ASSERT_FALSE(has_membership_patches(*node));
    NodeSet others = {1, 2, 3};
    others.erase(node->number());
    HistoryPlan plan;
    plan.directory = "/mnt/upgrade-of-" + node->name();
    const auto history = lab.history(others, plan);
    for (const int other : others) history->wait_for(other, 10, 60s);
    lab.o2cb().umount(*node);
    lab.kill(*node);
    lab.restart_upgraded(*node);
    ASSERT_TRUE(has_membership_patches(*node));
    lab.o2cb().mount(*node);
    lab.o2cb().wait_domain(lab.nodes(), {1, 2, 3}, Deadline::in(30s));
    for (const int other : others) history->wait_for(other, 10, 60s);
    history->stop();
    lab.check_history(*history, lab.nodes());
  }
  expect_writable(lab);
}

LAB_CASE(
    Mixed, DebugKernelAmongOthers, OnStack("o2cb"), KernelOf(1, "stock"), KernelOf(3, "debug"), Nightly(),
    Guards(
        "nodes on a stock and on a debug kernel work together, and the debug node is recovered by the others")) {
  for (const int node : {1, 3})
    ASSERT_EQ(lab.node(node).run("test -e /proc/lockdep_stats").ok(), node == 3) << "node" << node;
  kill_nodes_under_load(lab, {3}, {1, 2});
}

LAB_CASE(
    Mixed, UserModeIsKeptOutByDiskMode, Nodes(2), KernelOf(1, "@none"), Until(Ready::o2cb), FromPart("10"),
    TakesLong(),
    Guards(
        "a node in user mode cannot mount while another node uses disk heartbeat, and its log names that node")) {
  Node& old = lab.node(1);
  Node& upgraded = lab.node(2);
  lab.o2cb().start_heartbeat(old);
  lab.o2cb().mount(old);
  const auto writer = lab.append(old, "/mnt/log1");
  lab.o2cb().unconfigure({&upgraded});
  Topology user = lab.topology();
  user.heartbeat_mode = HeartbeatMode::user;
  upgraded.sh(o2cb_script::configure(user, 2, 2, true));
  upgraded.sh(o2cb_script::make_region(user, lab.o2cb().uuid(), 2, 2));
  const size_t before = lab.events().position();
  EXPECT_EQ(try_mount_volume(lab, upgraded), "EBUSY");
  lab.wait_event("node 2 to name the node in disk mode", before, 10s,
                 line_of(2, "in use by node 1 with heartbeat_mode disk"));
  EXPECT_EQ(lab.o2cb().live_nodes(old), NodeSet{1});
  writer->wait_for(10, 60s);
  writer->stop();
  lab.step("switch node 2 back to disk mode");
  upgraded.sh(o2cb_script::remove_region(user, lab.o2cb().uuid(), 2));
  upgraded.sh(o2cb_script::unconfigure(user));
  lab.o2cb().configure({&upgraded});
  lab.o2cb().mount(upgraded);
  lab.check_appended(upgraded, *writer);
}

LAB_CASE(
    Mixed, AnotherProtocolIsRefused, KernelOf(3, "@other-protocol"), Until(Ready::o2cb), FromPart("10"),
    Nightly(),
    Guards(
        "a node with another o2net protocol version is refused by the handshake with a log message, and cannot mount")) {
  const size_t before = lab.events().position();
  on_each(lab.nodes(), [&](Node& node) { lab.o2cb().start_heartbeat(node); });
  // The higher node number opens the connection, and both sides compare the versions. Either side may
  // therefore log the refusal.
  lab.wait_event("a refusal that names the versions", before, 20s, [](const Event& event) {
    const std::string text = event.fields.value("text", "");
    return event.is(event_type::kConsoleLine) &&
           (text.find("protocol version 11 but 12 is required") != std::string::npos ||
            text.find("protocol version 12 but 11 is required") != std::string::npos);
  });
  lab.o2cb().wait_connected(lab.nodes({1, 2}), {1, 2}, Deadline::in(10s));
  EXPECT_EQ(lab.o2cb().connected_nodes(lab.node(3)), NodeSet{});
  EXPECT_EQ(try_mount_volume(lab, lab.node(3)), "ENOTCONN");
  lab.wait_event("node 3 to name the nodes it cannot connect to", before, 10s,
                 line_of(3, "could not connect to nodes: 1-2"));
  lab.o2cb().stop_heartbeat(lab.node(3));
  lab.o2cb().wait_live(lab.nodes({1, 2}), {1, 2}, Deadline::in(lab.topology().dead_latest() + 10s));
  lab.o2cb().mount_with_running_heartbeat(lab.nodes({1, 2}));
  expect_writable(lab, lab.nodes({1, 2}));
}

}  // namespace mixed_cases
}  // namespace o2lab
