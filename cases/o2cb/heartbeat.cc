// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for disk heartbeat: the set of live nodes, the detection of a death, and the heartbeat region on
// disk.
#include <gtest/gtest.h>

#include "disk_case.h"
#include "stack/o2cb_events.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace heartbeat_cases {

LAB_CASE(Heartbeat, EveryNodeSeesEveryOther, OnStack("o2cb"), Until(Ready::o2cb),
         Guards("when several nodes start heartbeat at once, every node sees all of them as live")) {
  require_o2cb_events(lab.nodes());
  const auto nodes = lab.nodes();
  const size_t before = lab.events().position();
  on_each(nodes, [&](Node& node) { lab.o2cb().start_heartbeat(node); });
  lab.o2cb().wait_live(nodes, numbers_of(nodes), Deadline::in(lab.topology().dead_latest() + 20s));
  // The time until all nodes are live is measured with kernel trace events, starting at the first heartbeat
  // of the last node. The run time of the userspace tools is therefore excluded.
  TimePoint begun = TimePoint::min();
  for (const Node* node : nodes)
    begun = std::max(begun, lab.wait_event(node->name() + "'s first beat", before, 1s,
                                           [&](const Event& event) {
                                             return event.is(event_type::kHeartbeat) &&
                                                    event.node == node->number();
                                           })
                                .at);
  TimePoint seen = begun;
  for (const Node* observer : nodes)
    for (const Node* node : nodes)
      seen = std::max(seen, lab.wait_node_event(observer->number(), node->number(), "up", before, 1s).at);
  // A slot counts as live after live_threshold changes. The heartbeat thread needs one more period before
  // these changes, and one after them.
  const Duration latest = (Topology::live_threshold + 2) * Topology::heartbeat_period + 3s;
  lab.interval("last node's first beat to all see all", seen - begun,
               between(Topology::heartbeat_period - 500ms, latest));
  lab.o2cb().wait_connected(nodes, numbers_of(nodes), Deadline::in(lab.topology().idle_timeout + 10s));
}

LAB_CASE(Heartbeat, KilledNodeIsDeclaredDownInTime, AnyShape("sparse"), OnStack("o2cb"),
         Guards("survivors declare a dead node down no earlier than its dead time, and soon after it")) {
  require_o2cb_events(lab.nodes());
  const HeartbeatRegion region = lab.heartbeat_region();
  const size_t before = lab.events().position();
  const TimePoint killed = lab.kill(lab.node(3));
  const auto last_write = lab.last_heartbeat_write(lab.node(3), region, killed + 1s);
  ASSERT_TRUE(last_write) << "no heartbeat write of node 3 in its disk log";
  for (const int survivor : {1, 2}) {
    const Event down = lab.wait_node_event(survivor, 3, "down", before, lab.topology().dead_latest() + 10s);
    lab.interval(fmt::format("node{}: last heartbeat write of node3 to its down event", survivor),
                 down.at - *last_write,
                 between(lab.topology().dead_time() - 500ms, lab.topology().dead_latest() + kHostSlack));
  }
}

LAB_CASE(
    Heartbeat, RemovedPeerIsStillDeclaredDown, AnyAscendingShape("shuffled"), OnStack("o2cb"), Nodes(2),
    Volumes(2), Until(Ready::heartbeat),
    Guards(
        "a peer that was removed from the configuration is declared down when it dies, even if one of its two regions has stopped since")) {
  require_o2cb_events(lab.nodes());
  Node& survivor = lab.node(1);
  const std::string peer = o2cb_script::cluster_dir(lab.topology()) + "/node/node2";
  const size_t before = lab.events().position();
  // A connection pins the configfs item of its peer.
  const Undo reset = lab.reset_connections(2, 1).may_miss();
  lab.wait_until("node 1 to remove node 2 from its configuration", 30s, [&] {
    const std::string result = lab.calls(survivor).rmdir(peer);
    return PredicateResult{result == "ok", result};
  });
  lab.o2cb().stop_heartbeat(survivor, 1);
  EXPECT_EQ(lab.o2cb().live_nodes(survivor), (NodeSet{1, 2})) << "node 2 still writes to the first region";
  lab.kill(lab.node(2));
  lab.wait_node_event(1, 2, "down", before, lab.topology().dead_latest() + 10s);
  EXPECT_EQ(lab.o2cb().live_nodes(survivor), NodeSet{1});
}

LAB_CASE(Heartbeat, RegionOnDiskNamesTheMountedNodes, AnyShape(), OnStack("o2cb"),
         Guards("the heartbeat region on disk lists exactly the nodes that have the volume mounted")) {
  const HeartbeatRegion region = lab.heartbeat_region();
  const auto heartbeating_nodes = [&] {
    NodeSet out;
    for (const HeartbeatBlock& block : lab.read_heartbeat(region))
      if (block.generation != 0) out.insert(block.slot);
    return out;
  };
  EXPECT_EQ(heartbeating_nodes(), (NodeSet{1, 2, 3}));
  const auto dead_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(lab.topology().dead_time()).count();
  for (const HeartbeatBlock& block : lab.read_heartbeat(region)) {
    if (block.generation == 0) continue;
    EXPECT_EQ(block.node, block.slot);
    EXPECT_EQ(block.dead_ms, dead_ms) << "slot " << block.slot;
  }
  lab.step("unmount on node 2");
  lab.o2cb().umount(lab.node(2));
  lab.wait_until("the region to list nodes 1 3", 2 * Topology::heartbeat_period + 2s, [&] {
    const NodeSet now = heartbeating_nodes();
    return PredicateResult{now == NodeSet{1, 3}, text_of(now)};
  });
}

LAB_CASE(
    Heartbeat, DiskSlowedToJustUnderTheLimitKillsNobody, OnStack("o2cb"), Nightly(),
    Guards(
        "a node whose heartbeat writes hang for less than the write timeout neither fences itself nor is declared dead")) {
  const size_t before = lab.events().position();
  // The write timeout counts from the last successful write, so the hang is shorter by about one heartbeat
  // period.
  const Duration hang = lab.topology().write_timeout() - Topology::heartbeat_period + 500ms;
  for (int round = 1; round <= 3; ++round) {
    const TimePoint since = Clock::now();
    {
      const Undo hung = lab.hang_disk(lab.node(2));
      lab.let_pass(fmt::format("hang {} of 3 on node 2", round), hang);
    }
    lab.wait_heartbeat_write(lab.node(2));
    EXPECT_GE(longest_heartbeat_gap(lab, lab.node(2), since), hang)
        << "hang " << round << " delayed no heartbeat";
  }
  lab.let_pass("time for a late down event", lab.topology().dead_latest());
  expect_all_alive(lab, before);
  for (Node* node : lab.nodes()) EXPECT_EQ(lab.o2cb().live_nodes(*node), (NodeSet{1, 2, 3})) << node->name();
}

LAB_CASE(
    Heartbeat, NodeWithAnotherDeadThresholdIsRefused, Until(Ready::booted),
    Guards(
        "the o2net handshake refuses a node with a different dead threshold, and the log gives the reason")) {
  lab.o2cb().configure(lab.nodes({1, 2}));
  lab.o2cb().configure_with_threshold(lab.node(3), lab.topology().dead_threshold + 2);
  lab.o2cb().format(lab.node(1));
  const size_t before = lab.events().position();
  // The higher node number opens the connection, and both sides compare the settings. Either side may
  // therefore log the refusal.
  on_each(lab.nodes(), [&](Node& node) { lab.o2cb().start_heartbeat(node); });
  lab.wait_event("a refusal that names the heartbeat timeout", before, 20s,
                 line_of(0, "uses a heartbeat timeout of"));
  lab.o2cb().wait_connected(lab.nodes({1, 2}), {1, 2}, Deadline::in(10s));
  EXPECT_EQ(lab.o2cb().connected_nodes(lab.node(3)), NodeSet{});
}

}  // namespace heartbeat_cases
}  // namespace o2lab
