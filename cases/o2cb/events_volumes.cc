// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with two volumes that have different members. Events must be raised per volume, and a connection must
// last until the node leaves the last shared volume.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace events_volumes_cases {

constexpr const char* kCallbackForAllRegions = Probe::kAllRegions;

/// Returns how many regions use each node, from o2net/resources in debugfs. "1 2, 2 1" means that two regions
/// use node 1 and one region uses node 2.
std::string region_count_per_node(Node& node) {
  return node.sh("paste -s -d , /sys/kernel/debug/o2net/resources | sed 's/,/, /g' | tr -d '\\n'");
}

void wait_for_region_count_per_node(Lab& lab, Node& node, const std::string& wanted) {
  lab.hub().wait(
      node.name() + " to count the regions of each node as " + wanted,
      Deadline::in(lab.topology().dead_latest() + 10s),
      [&] {
        const std::string now = region_count_per_node(node);
        return PredicateResult{now == wanted, now};
      },
      250ms, WaitHub::Ask::polled);
}

/// Waits until the callbacks have been called `calls` times, and returns the events.
std::string wait_for_callback_invocations(Lab& lab, Probe& probe, size_t calls) {
  std::vector<ProbeEvent> all;
  lab.hub().wait(
      fmt::format("{} callback calls", calls), Deadline::in(lab.topology().dead_latest() + 20s),
      [&] {
        for (ProbeEvent& event : probe.new_events()) all.push_back(std::move(event));
        return PredicateResult{all.size() >= calls, text_of(all)};
      },
      250ms, WaitHub::Ask::polled);
  return text_of(all);
}

bool is_connection_down(const Event& event, int node) {
  return event.node == node && event.is(event_type::kO2netConnectionChanged) &&
         event.fields.value("event", "") == "down";
}

size_t count_lost_connections(Lab& lab, int node, size_t since) {
  return lab.events()
      .since(since, [&](const Event& event) { return is_connection_down(event, node); })
      .size();
}

LAB_CASE(
    Events, RegionThatIsListenedToStartsAnew, Nightly(), Nodes(1), Until(Ready::heartbeat), FromPart("10"),
    Guards(
        "a region with a listening callback disappears when its heartbeat stops, and can be started again")) {
  Probe probe = lab.probe(lab.node(1));
  ASSERT_EQ(probe.add(lab.o2cb().uuid(0), 5), "ok");
  lab.o2cb().stop_heartbeat(lab.node(1), 0);
  lab.o2cb().start_heartbeat(lab.node(1), 0);
  EXPECT_EQ(lab.o2cb().live_nodes(lab.node(1)), NodeSet{1});
}

LAB_CASE(
    Events, LeavingOneOfTwoVolumesIsSilentInTheOther, Nightly(), Nodes(2), Volumes(2),
    Until(Ready::heartbeat), Part("05"),
    Guards(
        "with disk heartbeat, leaving one of two volumes raises an event only there, and a death raises one for each volume")) {
  const std::string a = lab.o2cb().uuid(0);
  const std::string b = lab.o2cb().uuid(1);
  Probe probe = lab.probe(lab.node(1));
  ASSERT_EQ(probe.add(kCallbackForAllRegions, 5), "ok");
  ASSERT_EQ(probe.add(a, 6), "ok");
  ASSERT_EQ(probe.add(b, 7), "ok");
  lab.o2cb().stop_heartbeat(lab.node(2), 1);
  EXPECT_EQ(wait_for_callback_invocations(lab, probe, 1), b + " 2 down");
  lab.o2cb().start_heartbeat(lab.node(2), 1);
  EXPECT_EQ(wait_for_callback_invocations(lab, probe, 1), b + " 2 up");
  lab.step("kill node 2");
  lab.kill(lab.node(2));
  const std::string last = wait_for_callback_invocations(lab, probe, 3);
  const auto death_events = [](const std::string& first, const std::string& second) {
    return fmt::format("{} 2 down, global 2 down, {} 2 down", first, second);
  };
  EXPECT_TRUE(last == death_events(a, b) || last == death_events(b, a)) << last;
  lab.let_pass("time for unexpected events", Topology::heartbeat_period + 1s);
  EXPECT_EQ(probe.new_events_text(), "");
}

LAB_CASE(
    Events, ConnectionLastsAsLongAsOneVolumeHoldsIt, Nightly(), Nodes(2), Volumes(2), Until(Ready::heartbeat),
    Part("07"),
    Guards(
        "with disk heartbeat, o2net keeps a node connected until it leaves its last volume, and then closes the connection")) {
  Node& first = lab.node(1);
  const size_t before = lab.events().position();
  ASSERT_EQ(region_count_per_node(first), "1 2, 2 2");
  lab.o2cb().stop_heartbeat(lab.node(2), 1);
  wait_for_region_count_per_node(lab, first, "1 2, 2 1");
  lab.let_pass("time to lose a connection", lab.topology().idle_timeout + 1s);
  EXPECT_EQ(count_lost_connections(lab, 1, before), 0u);
  EXPECT_EQ(lab.o2cb().connected_nodes(first), NodeSet{2});
  lab.o2cb().start_heartbeat(lab.node(2), 1);
  wait_for_region_count_per_node(lab, first, "1 2, 2 2");
  lab.o2cb().stop_heartbeat(lab.node(2), 0);
  wait_for_region_count_per_node(lab, first, "1 2, 2 1");
  EXPECT_EQ(count_lost_connections(lab, 1, before), 0u);
  lab.step("node 2 leaves the last volume");
  lab.o2cb().stop_heartbeat(lab.node(2), 1);
  wait_for_region_count_per_node(lab, first, "1 2");
  lab.o2cb().wait_connected(lab.nodes(), {}, Deadline::in(20s));
  lab.wait_event("node 1 to report the closed connection", before, 10s,
                 [](const Event& event) { return is_connection_down(event, 1); });
  EXPECT_EQ(count_lost_connections(lab, 1, before), 1u);
  lab.o2cb().stop_heartbeat(first, 0);
  EXPECT_EQ(region_count_per_node(first), "1 1");
  lab.o2cb().stop_heartbeat(first, 1);
  EXPECT_EQ(region_count_per_node(first), "");
}

LAB_CASE(
    Events, ConnectionLastsAsLongAsOneRegionHoldsIt, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "in user mode, o2net closes a connection when a node's last link is removed, before rm returns, and not earlier")) {
  on_each(lab.nodes(), [&](Node& node) {
    for (const char* name : {"A", "B"}) {
      UserRegion region = lab.region(node, name);
      EXPECT_EQ(region.make(), "ok");
      for (const int number : {3 - node.number(), node.number()})
        EXPECT_EQ(region.link(number).substr(0, 2), "ok");
    }
  });
  lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(lab.topology().idle_timeout + 10s));
  Node& first = lab.node(1);
  Probe probe = lab.probe(first);
  Probe other = lab.probe(lab.node(2));
  for (Probe* one : {&probe, &other}) {
    ASSERT_EQ(one->add(kCallbackForAllRegions, 5), "ok");
    ASSERT_EQ(one->add("A", 6), "ok");
    ASSERT_EQ(one->add("B", 7), "ok");
  }
  const size_t before = lab.events().position();
  UserRegion a = lab.region(first, "A");
  UserRegion b = lab.region(first, "B");
  EXPECT_EQ(region_count_per_node(first), "1 2, 2 2");
  EXPECT_EQ(b.unlink(2), "ok, B 2 down");
  EXPECT_EQ(probe.new_events_text(), "B 2 down");
  EXPECT_EQ(region_count_per_node(first), "1 2, 2 1");
  lab.let_pass("time to lose a connection", lab.topology().idle_timeout + 1s);
  EXPECT_EQ(count_lost_connections(lab, 1, before), 0u);
  EXPECT_EQ(lab.o2cb().connected_nodes(first), NodeSet{2});
  EXPECT_EQ(a.unlink(2), "ok, A 2 down, global 2 down");
  EXPECT_EQ(lab.o2cb().connected_nodes(first), NodeSet{}) << "rm returned before the connection was closed";
  EXPECT_EQ(probe.new_events_text(), "global 2 down, A 2 down");
  EXPECT_EQ(region_count_per_node(first), "1 2");
  EXPECT_EQ(other.new_events_text(), "") << "node 2 still links node 1";
}

}  // namespace events_volumes_cases
}  // namespace o2lab
