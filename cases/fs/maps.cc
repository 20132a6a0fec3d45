// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the node map of one heartbeat region and the global map of all regions, and for how mounts and
// DLM domains use these maps.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace maps_cases {

constexpr const char* kGlobalNodeMapName = Probe::kAllRegions;

/// Returns the status of each of `nodes` in `region`, such as "1 0 1 ENOENT".
std::string node_liveness_in_region(Probe& probe, const std::string& region, const std::vector<int>& nodes) {
  std::string out;
  for (const int node : nodes) out += (out.empty() ? "" : " ") + probe.status(region, node);
  return out;
}

void wait_for_live_node_map(Lab& lab, Probe& probe, const std::string& region, const std::string& wanted) {
  lab.hub().wait(
      fmt::format("the map of {} to be {}", region, wanted), Deadline::in(lab.topology().dead_latest() + 20s),
      [&] {
        const std::string now = probe.live_nodes_in_region(region);
        return PredicateResult{now == wanted, now};
      },
      250ms, WaitHub::Ask::polled);
}

/// Waits until the callbacks of `probe` have received the events `wanted`. The kernel updates a map before it
/// calls the callbacks.
void wait_callback_events(Lab& lab, Probe& probe, const std::string& wanted) {
  lab.hub().wait(
      "callbacks to receive " + wanted, Deadline::in(lab.topology().dead_latest() + 20s),
      [&] {
        const std::string now = text_of(probe.events());
        return PredicateResult{now == wanted, now};
      },
      250ms, WaitHub::Ask::polled);
}

LAB_CASE(
    Maps, EveryRegionHasItsOwn, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "the node map of a region contains exactly its members, and the global map contains the members of all regions")) {
  lab.add_nodes(lab.node(1), 2, 3);
  Probe probe = lab.probe(lab.node(1));
  UserRegion a = lab.region(lab.node(1), "A");
  UserRegion b = lab.region(lab.node(1), "B");
  EXPECT_EQ(probe.live_nodes_in_region(kGlobalNodeMapName), "");
  EXPECT_EQ(probe.live_nodes_in_region("A"), "ENOENT");
  EXPECT_EQ(node_liveness_in_region(probe, "A", {1, 2}), "ENOENT ENOENT");
  ASSERT_EQ(a.make(), "ok");
  ASSERT_EQ(b.make(), "ok");
  EXPECT_EQ(probe.live_nodes_in_region("A"), "");
  EXPECT_EQ(node_liveness_in_region(probe, "A", {1, 2}), "0 0");
  const auto links = [](UserRegion& region, std::initializer_list<int> nodes) {
    for (const int node : nodes) EXPECT_EQ(region.link(node).substr(0, 2), "ok") << node;
  };
  links(a, {1, 2});
  links(b, {2, 3});
  EXPECT_EQ(probe.live_nodes_in_region("A"), "1 2");
  EXPECT_EQ(probe.live_nodes_in_region("B"), "2 3");
  EXPECT_EQ(probe.live_nodes_in_region(kGlobalNodeMapName), "1 2 3");
  EXPECT_EQ(node_liveness_in_region(probe, "A", {1, 2, 3, 4}), "1 1 0 0");
  EXPECT_EQ(node_liveness_in_region(probe, "B", {1, 2, 3, 4}), "0 1 1 0");
  EXPECT_EQ(node_liveness_in_region(probe, kGlobalNodeMapName, {1, 2, 3, 4}), "1 1 1 0");
  for (const char* name : {"AB", "a", "C", "lab"}) {
    EXPECT_EQ(probe.live_nodes_in_region(name), "ENOENT") << name;
    EXPECT_EQ(probe.status(name, 1), "ENOENT") << name;
  }
  lab.step("members leave");
  EXPECT_EQ(a.unlink(2), "ok, A 2 down");
  EXPECT_EQ(probe.live_nodes_in_region("A"), "1");
  EXPECT_EQ(probe.live_nodes_in_region(kGlobalNodeMapName), "1 2 3") << "node 2 is still in B";
  EXPECT_EQ(b.unlink(2), "ok, B 2 down, global 2 down");
  EXPECT_EQ(a.unlink(1), "ok, A 1 down, global 1 down");
  EXPECT_EQ(probe.live_nodes_in_region("A"), "");
  EXPECT_EQ(probe.live_nodes_in_region(kGlobalNodeMapName), "3");
  EXPECT_EQ(node_liveness_in_region(probe, kGlobalNodeMapName, {1, 2, 3}), "0 0 1");
  EXPECT_EQ(a.remove(), "ok");
  EXPECT_EQ(probe.live_nodes_in_region("A"), "ENOENT");
  EXPECT_EQ(probe.status("A", 1), "ENOENT");
  EXPECT_EQ(probe.live_nodes_in_region("B"), "3");
}

LAB_CASE(Maps, FirstAndLastNumberCount, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
         Guards("nodes 0 and 254 can be members like any other node, and node 255 does not exist")) {
  lab.add_nodes(lab.node(1), 0, 0);
  lab.add_nodes(lab.node(1), 254, 254);
  Probe probe = lab.probe(lab.node(1));
  UserRegion region = lab.region(lab.node(1), "A");
  ASSERT_EQ(region.make(), "ok");
  EXPECT_EQ(region.link(0), "ok, A 0 up, global 0 up");
  EXPECT_EQ(region.link(254), "ok, A 254 up, global 254 up");
  for (const char* name : {"A", kGlobalNodeMapName}) {
    EXPECT_EQ(probe.live_nodes_in_region(name), "0 254");
    EXPECT_EQ(node_liveness_in_region(probe, name, {0, 1, 253, 254, 255}), "1 0 0 1 0");
  }
  EXPECT_EQ(region.unlink(0), "ok, A 0 down, global 0 down");
  EXPECT_EQ(region.unlink(254), "ok, A 254 down, global 254 down");
  EXPECT_EQ(probe.live_nodes_in_region(kGlobalNodeMapName), "");
}

LAB_CASE(Maps, MountWaitsForTheMembersOfItsOwnRegion, Nodes(1), Until(Ready::o2cb), UserMode(), Part("10"),
         Guards("in user mode, a mount waits only for connections to members of its own region")) {
  lab.add_nodes(lab.node(1), 2, 2);
  const std::string uuid = lab.o2cb().uuid();
  UserRegion own = lab.region(lab.node(1), uuid);
  UserRegion other = lab.region(lab.node(1), "B");
  ASSERT_EQ(own.make(), "ok");
  ASSERT_EQ(other.make(), "ok");
  ASSERT_EQ(other.link(2), "ok, B 2 up, global 2 up");
  ASSERT_EQ(own.link(1), fmt::format("ok, {} 1 up, global 1 up", uuid));
  lab.node(1).sh("mkdir -p /mnt");
  EXPECT_EQ(lab.calls(lab.node(1)).mount(o2cb_script::device(0), o2cb_script::mount_point(0), 120s), "ok");
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(1)), NodeSet{1});
}

LAB_CASE(
    Maps, DomainTakesMembersOfItsOwnRegionOnly, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "in user mode, a connected node cannot join a volume's DLM domain before it is linked in that volume's region")) {
  const std::string uuid = lab.o2cb().uuid();
  UserRegion own = lab.region(lab.node(1), uuid);
  UserRegion other = lab.region(lab.node(1), "B");
  ASSERT_EQ(own.make(), "ok");
  ASSERT_EQ(other.make(), "ok");
  ASSERT_EQ(other.link(2), "ok, B 2 up, global 2 up");
  ASSERT_EQ(own.link(1), fmt::format("ok, {} 1 up, global 1 up", uuid));
  lab.o2cb().start_heartbeat(lab.node(2));
  lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(lab.topology().idle_timeout + 10s));
  lab.o2cb().mount(lab.node(1));
  const auto mount = lab.o2cb().begin_mount(lab.node(2));
  lab.let_pass("node 1 must not admit node 2", 6s);
  EXPECT_TRUE(mount->running());
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(1)), NodeSet{1});
  EXPECT_EQ(own.link(2), fmt::format("ok, {} 2 up", uuid));
  lab.o2cb().wait_domain(lab.nodes(), {1, 2}, Deadline::in(30s));
  EXPECT_TRUE(mount->wait(Deadline::in(60s)).ok());
}

LAB_CASE(
    Maps, VolumesMountedOnDifferentNodes, Nightly(), Volumes(2), Until(Ready::o2cb), Part("06"),
    Guards(
        "with disk heartbeat, each volume has its own node map, and an umount changes only the map of that volume")) {
  O2cb& o2cb = lab.o2cb();
  const std::string a = o2cb.uuid(0);
  const std::string b = o2cb.uuid(1);
  on_each(lab.nodes(), [&](Node& node) { lab.o2cb().start_heartbeat(node, 0); });
  on_each(lab.nodes({1, 2}), [&](Node& node) { lab.o2cb().start_heartbeat(node, 1); });
  Probe one = lab.probe(lab.node(1));
  Probe two = lab.probe(lab.node(2));
  Probe three = lab.probe(lab.node(3));
  for (Probe* probe : {&one, &two, &three}) wait_for_live_node_map(lab, *probe, a, "1 2 3");
  for (Probe* probe : {&one, &two}) wait_for_live_node_map(lab, *probe, b, "1 2");
  o2cb.wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(lab.topology().idle_timeout + 10s));
  for (Node* node : lab.nodes()) o2cb.mount(*node, 0);
  for (Node* node : lab.nodes({1, 2})) o2cb.mount(*node, 1);
  EXPECT_EQ(three.live_nodes_in_region(b), "ENOENT") << "node 3 does not use this volume";
  for (Probe* probe : {&one, &two, &three})
    EXPECT_EQ(probe->live_nodes_in_region(kGlobalNodeMapName), "1 2 3");
  o2cb.wait_domain(lab.nodes(), {1, 2, 3}, Deadline::in(20s), 0);
  o2cb.wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(20s), 1);
  ASSERT_EQ(one.add(kGlobalNodeMapName, 5), "ok");
  ASSERT_EQ(one.add(a, 6), "ok");
  ASSERT_EQ(one.add(b, 7), "ok");
  lab.step("node 2 leaves the second volume");
  o2cb.stop_heartbeat(lab.node(2), 1);
  EXPECT_EQ(one.live_nodes_in_region(b), "1 2") << "the volume is still mounted";
  o2cb.umount(lab.node(2), 1);
  wait_for_live_node_map(lab, one, b, "1");
  wait_callback_events(lab, one, b + " 2 down");
  EXPECT_EQ(two.live_nodes_in_region(b), "ENOENT");
  for (Probe* probe : {&one, &two, &three}) {
    EXPECT_EQ(probe->live_nodes_in_region(a), "1 2 3");
    EXPECT_EQ(probe->live_nodes_in_region(kGlobalNodeMapName), "1 2 3");
  }
  o2cb.wait_connected(lab.nodes(), {1, 2, 3}, Deadline::in(20s));
  lab.step("node 2 leaves the first volume, its last one");
  o2cb.stop_heartbeat(lab.node(2), 0);
  o2cb.umount(lab.node(2), 0);
  wait_callback_events(lab, one, fmt::format("{0} 2 down, global 2 down, {1} 2 down", b, a));
  EXPECT_EQ(one.live_nodes_in_region(a) + ", " + one.live_nodes_in_region(b) + ", " +
                one.live_nodes_in_region(kGlobalNodeMapName),
            "1 3, 1, 1 3");
  o2cb.wait_connected(lab.nodes({1, 3}), {1, 3}, Deadline::in(20s));
}

LAB_CASE(
    Maps, DiskMountWaitsForTheMembersOfItsOwnVolume, Nightly(), Volumes(2), Until(Ready::o2cb), Part("06"),
    Guards("with disk heartbeat, an unreachable node that uses only another volume does not delay a mount")) {
  O2cb& o2cb = lab.o2cb();
  const Undo cut = lab.cut({1}, {3});
  on_each(lab.nodes(), [&](Node& node) {
    if (node.number() != 3) o2cb.start_heartbeat(node, 0);
    if (node.number() != 2) o2cb.start_heartbeat(node, 1);
  });
  o2cb.wait_live(lab.nodes({1}), {1, 2, 3}, Deadline::in(lab.topology().dead_latest() + 20s));
  o2cb.wait_connected(lab.nodes({1}), {1, 2}, Deadline::in(lab.topology().idle_timeout + 10s));
  for (Node* node : lab.nodes({1, 2})) o2cb.mount(*node, 0);
  o2cb.wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(20s), 0);
  EXPECT_EQ(o2cb.connected_nodes(lab.node(1)), NodeSet{2}) << "node 3 must be unreachable";
}

LAB_CASE(
    Maps, StatusOfOneNodeOnDisk, Nodes(2), Volumes(2), Until(Ready::o2cb), Part("08"),
    Guards(
        "with disk heartbeat, the status of a node is known per volume and globally, and is cleared when it leaves")) {
  const std::string a = lab.o2cb().uuid(0);
  const std::string b = lab.o2cb().uuid(1);
  on_each(lab.nodes(), [&](Node& node) { lab.o2cb().start_heartbeat(node, 0); });
  lab.o2cb().start_heartbeat(lab.node(1), 1);
  Probe probe = lab.probe(lab.node(1));
  Probe other = lab.probe(lab.node(2));
  for (Probe* one : {&probe, &other}) wait_for_live_node_map(lab, *one, kGlobalNodeMapName, "1 2");
  EXPECT_EQ(node_liveness_in_region(probe, a, {1, 2, 3}), "1 1 0");
  EXPECT_EQ(node_liveness_in_region(probe, b, {1, 2, 3}), "1 0 0");
  EXPECT_EQ(node_liveness_in_region(probe, kGlobalNodeMapName, {1, 2, 3}), "1 1 0");
  EXPECT_EQ(node_liveness_in_region(other, b, {1, 2}), "ENOENT ENOENT");
  lab.o2cb().stop_heartbeat(lab.node(2), 0);
  wait_for_live_node_map(lab, probe, kGlobalNodeMapName, "1");
  EXPECT_EQ(node_liveness_in_region(probe, a, {1, 2}), "1 0");
  EXPECT_EQ(node_liveness_in_region(probe, kGlobalNodeMapName, {1, 2}), "1 0");
}

}  // namespace maps_cases
}  // namespace o2lab
