// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with a degraded network: slow, lossy, one-way, flapping, or blocked only for o2net. They check quorum
// decisions, fences, connections and data.
#include <gtest/gtest.h>

#include "caseapi/lab.h"
#include "network_case.h"
#include "quorum_row.h"

namespace o2lab {
namespace network_cases {

using Match = LinkPolicy::Match;

const NodeSet kAllNodes = {1, 2, 3};
const Links kAllLinks = {{1, 2}, {1, 3}, {2, 1}, {2, 3}, {3, 1}, {3, 2}};

/// Returns the number of console lines of `node` since `position` that contain `text`. Node 0 stands for any
/// node.
size_t count_matching_console_lines(Lab& lab, size_t position, int node, const std::string& text) {
  return lab.events()
      .since(position,
             [&](const Event& e) {
               return (node == 0 || e.node == node) && e.is(event_type::kConsoleLine) &&
                      e.fields.value("text", "").find(text) != std::string::npos;
             })
      .size();
}

void wait_for_connections_to_recover(Lab& lab, size_t position, const Links& pairs, Duration limit) {
  for (const auto& [observer, peer] : pairs)
    lab.wait_event(fmt::format("node {} to hear node {} again", observer, peer), position, limit,
                   [o = observer, p = peer](const Event& e) {
                     return e.node == o && e.is(event_type::kO2netConnectionChanged) &&
                            e.fields.value("event", "") == "recovered" &&
                            e.fields.value("node", "") == std::to_string(p);
                   });
}

LAB_CASE(
    Network, DelayUnderTheIdleTimeoutDisturbsNobody, Nightly(),
    Guards(
        "frame delays of 250 to 750 ms with reordering close no connection, trigger no quorum decision and stop no work")) {
  SharedWork work(lab);
  const LinkCounters counters(lab, kAllLinks);
  QuorumExpectation quorum(lab, {});
  Undo slow = lab.degrade_both_ways(kAllNodes, kAllNodes, {.delay = 500ms, .jitter = 250ms});
  work.wait_for(2, 120s);
  quorum.verify();
  expect_connections_kept(lab, quorum.since());
  counters.expect_each("delayed", &LinkStats::delayed);
  slow.now();
  work.check();
}

LAB_CASE(
    Network, DelayOverTheIdleTimeoutIsSilenceThatEnds, Nightly(), Until(Ready::heartbeat), FromPart("01"),
    Guards(
        "frames delayed longer than the idle timeout close no connection and trigger no quorum decision if they arrive before the deadline")) {
  QuorumExpectation quorum(lab, {});
  const Undo slow = lab.degrade_both_ways(kAllNodes, kAllNodes, {.delay = lab.topology().idle_timeout + 1s});
  for (const int node : kAllNodes) {
    NodeSet others = kAllNodes;
    others.erase(node);
    quorum.wait_idle(node, others);
  }
  wait_for_connections_to_recover(lab, quorum.since(), kAllLinks, lab.topology().still_up_delay());
  quorum.verify();
  expect_connections_kept(lab, quorum.since());
}

LAB_CASE(
    Network, DelayPastTheDecisionIsALostLink, OnStack("o2cb"), Until(Ready::heartbeat), Nightly(),
    Guards("a node whose frames are delayed past the quorum deadline fences itself, and the others stay")) {
  QuorumExpectation quorum(lab, verdicts_after_split({3}, {1, 2}));
  const Undo slow =
      lab.degrade_both_ways({3}, {1, 2}, {.delay = 2 * lab.topology().quorum_decision_latest()});
  quorum.verify();
}

/// Runs a workload over links that lose, duplicate, reorder, delay and corrupt frames. Only TCP segments are
/// corrupted, because ARP has no checksum and real Ethernet would drop a corrupted ARP frame.
void run_workload_on_degraded_network(Lab& lab) {
  SharedWork work(lab);
  const LinkCounters counters(lab, kAllLinks);
  QuorumExpectation quorum(lab, {});
  Undo bad = lab.degrade_links(kAllLinks, {.loss = 0.1,
                                           .corrupt = 0.1,
                                           .duplicate = 0.1,
                                           .delay = 5ms,
                                           .jitter = 5ms,
                                           .reorder = 0.1,
                                           .match = Match::tcp_port});
  work.wait_for(10, 180s);
  quorum.verify();
  expect_connections_kept(lab, quorum.since());
  counters.expect_each("lost", &LinkStats::lost);
  counters.expect_each("corrupted", &LinkStats::corrupted);
  counters.expect_each("duplicated", &LinkStats::duplicated);
  counters.expect_each("reordered", &LinkStats::reordered);
  bad.now();
  work.check();
}

LAB_CASE(
    Network, LossDuplicatesReorderAndFlippedBitsHarmNoData,
    Guards(
        "lost, duplicated, reordered and corrupted segments trigger no quorum decision and damage no data")) {
  run_workload_on_degraded_network(lab);
}

LAB_CASE(
    Network, LossDuplicatesReorderAndFlippedBitsHarmNoDataInUserMode, UserMode(), Nightly(), Part("10"),
    Guards(
        "in user mode, lost, duplicated, reordered and corrupted segments close no connection and damage no data")) {
  run_workload_on_degraded_network(lab);
}

LAB_CASE(
    Network, LowestThatIsNotHeardStays, OnStack("o2cb"), Nodes(2), Until(Ready::heartbeat), Nightly(),
    Guards(
        "when frames from node 1 to node 2 are dropped but the other direction works, node 2 fences itself")) {
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {2}), lab.topology().keepalive_delay);
  const Undo one_way_cut = lab.cut_one_way({1}, {2});
  quorum.verify();
}

LAB_CASE(
    Network, RingOneWayLosesEverybody, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "three nodes that each receive frames from only one other node have no working link, and all fence themselves")) {
  QuorumExpectation quorum(lab, verdicts_after_split({1, 2, 3}, {1, 2, 3}), lab.topology().keepalive_delay);
  const Undo ring = lab.degrade_links({{2, 1}, {3, 2}, {1, 3}}, {.drop = true});
  quorum.verify();
}

LAB_CASE(
    Network, BridgeFencesNobodyAndWorkGoesOnOnceHealed, Nightly(), FromPart("01"),
    Guards(
        "when two of three nodes lose only each other, no node fences itself, and blocked work resumes once the link heals")) {
  SharedWork work(lab);
  work.wait_for(3, 60s);
  QuorumExpectation quorum(lab, verdicts_after_cuts({1, 2, 3}, {{{1}, {3}}}));
  Undo cut = lab.cut({1}, {3});
  quorum.verify();
  cut.now();
  // TCP doubles its retransmission timeout after each loss. The link therefore stays silent after the repair
  // for about as long as it was cut.
  wait_for_connections_to_recover(lab, quorum.since(), {{1, 3}, {3, 1}},
                                  2 * lab.topology().quorum_decision_latest());
  work.wait_for(3, 60s);
  expect_connections_kept(lab, quorum.since());
  work.check();
}

LAB_CASE(Network, HealedLinkLeavesNoDecisionBehind, Until(Ready::heartbeat), Nightly(), FromPart("01"),
         Guards("after a long silence of one link, no quorum decision is made when a node leaves later")) {
  QuorumExpectation silent(lab, verdicts_after_cuts({1, 2, 3}, {{{1}, {3}}}));
  Undo cut = lab.cut({1}, {3});
  silent.verify();
  lab.let_pass("wait until the silent link is reported as idle again",
               lab.topology().still_up_delay() + lab.topology().idle_timeout);
  cut.now();
  wait_for_connections_to_recover(lab, silent.since(), {{1, 3}, {3, 1}},
                                  4 * lab.topology().quorum_decision_latest());
  QuorumExpectation quorum(lab, {});
  lab.o2cb().stop_heartbeat(lab.node(2));
  quorum.verify();
}

LAB_CASE(
    Network, FlapsUnderTheIdleTimeoutFenceNobody, Nightly(),
    Guards(
        "links that repeatedly fail for less than the idle timeout close no connection and trigger no quorum decision")) {
  SharedWork work(lab);
  work.wait_for(3, 60s);
  const LinkCounters counters(lab, {{1, 3}, {2, 3}, {3, 1}, {3, 2}});
  QuorumExpectation quorum(lab, {});
  const Duration timeout = lab.has_o2cb() ? lab.topology().idle_timeout : lab.topology().token;
  // With shorter pauses, each retransmission of corosync's token can fall into the next flap.
  const Duration pause = lab.has_o2cb() ? timeout / 5 : timeout;
  for (int flap = 0; flap < 15; ++flap) {
    Undo cut = lab.cut({3}, {1, 2}).may_miss();
    lab.let_pass(fmt::format("flap {}: down", flap), timeout / 10);
    cut.now();
    lab.let_pass("the links are up", pause);
  }
  lab.let_pass("time for a quorum decision after the last flap", lab.topology().quorum_decision_latest());
  quorum.verify();
  EXPECT_TRUE(lab.events().since(quorum.since(), line_of(0, "has been idle for")).empty());
  work.wait_for(3, 60s);
  expect_connections_kept(lab, quorum.since());
  counters.expect_each("dropped", &LinkStats::dropped_by_policy);
  work.check();
}

LAB_CASE(
    Network, FlapsOverTheIdleTimeoutEachCountAnew, Until(Ready::heartbeat), Nightly(), FromPart("01"),
    Guards(
        "the quorum deadline runs from the last silence of a link, however often it failed and recovered before")) {
  const Links silent = {{1, 3}, {2, 3}, {3, 1}, {3, 2}};
  QuorumExpectation flaps(lab, {});
  for (int flap = 0; flap < 3; ++flap) {
    const size_t before = lab.events().position();
    lab.step(fmt::format("flap {}", flap));
    QuorumExpectation quorum(lab, {});
    {
      const Undo cut = lab.cut({3}, {1, 2});
      for (const int other : {1, 2}) quorum.wait_idle(other, {3});
      quorum.wait_idle(3, {1, 2});
    }
    wait_for_connections_to_recover(lab, before, silent, lab.topology().still_up_delay());
    flaps.expect_undecided();
  }
  lab.step("cut the links permanently");
  QuorumExpectation quorum(lab, verdicts_after_split({3}, {1, 2}));
  const Undo cut = lab.cut({3}, {1, 2});
  quorum.verify();
}

LAB_CASE(
    Network, LineTooSlowForAKeepaliveIsLost, OnStack("o2cb"), Until(Ready::heartbeat), Nightly(),
    Guards(
        "a node whose links are too slow to deliver a keepalive before the quorum deadline fences itself")) {
  QuorumExpectation quorum(lab, verdicts_after_split({3}, {1, 2}));
  // The rate, in bytes per second, is derived from the shortest Ethernet frame that carries an o2net
  // keepalive, which has 78 bytes.
  const double rate = 78 / to_seconds(2 * lab.topology().quorum_decision_latest());
  const Undo slow = lab.degrade_both_ways({3}, {1, 2}, {.rate = rate, .queue = 1000});
  quorum.verify();
}

LAB_CASE(
    Network, LineWithAFullQueueKeepsItsConnections, OnStack("o2cb"), Nightly(),
    Guards(
        "keepalives arrive in time over congested links of 3,000 bytes/s, so no connection closes and no data is lost")) {
  constexpr double kRate = 3000;
  SharedWork work(lab);
  const LinkCounters counters(lab, kAllLinks);
  QuorumExpectation quorum(lab, {});
  Undo slow = lab.degrade_both_ways(kAllNodes, kAllNodes, {.rate = kRate, .queue = 6000});
  Bursts bursts(lab);
  work.wait_for(2, 180s);
  quorum.verify();
  // The ping must be delayed by only half of the time that a UDP burst needs on the link, because a ping that
  // is sent late queues behind only part of the burst.
  EXPECT_GE(to_seconds(bursts.stop()), Bursts::kBytes / kRate / 2) << "the line was not full";
  expect_connections_kept(lab, quorum.since());
  counters.expect_each("delayed", &LinkStats::delayed);
  slow.now();
  work.check();
}

LAB_CASE(
    Network, O2netPortCutAloneFences, OnStack("o2cb"), Until(Ready::heartbeat),
    Guards(
        "a node whose o2net port is blocked fences itself even though ping and other TCP traffic get through")) {
  QuorumExpectation quorum(lab, verdicts_after_split({3}, {1, 2}));
  const Undo blocked = lab.degrade_both_ways({3}, {1, 2}, {.drop = true, .match = Match::tcp_port});
  quorum.wait_idle(3, {1, 2});
  for (const int other : {1, 2}) {
    lab.node(3).sh(fmt::format("ping -c 2 -W 5 10.77.0.{}", other));
    lab.node(3).sh(fmt::format("nc -w 5 10.77.0.{} 22 < /dev/null | grep -q SSH", other));
  }
  quorum.verify();
}

LAB_CASE(Network, FirstSynLostOnlyDelaysAConnection, OnStack("o2cb"), Until(Ready::o2cb),
         Guards("all nodes connect even if the first SYN of every connection is lost")) {
  const LinkCounters counters(lab, {{2, 1}, {3, 1}, {3, 2}});
  const size_t before = lab.events().position();
  const Undo lost = lab.degrade_both_ways(kAllNodes, kAllNodes, {.drop = true, .match = Match::first_syn});
  lab.o2cb().start_heartbeat_everywhere(lab.nodes());
  counters.expect_each("first SYNs", &LinkStats::dropped_by_policy);
  expect_connections_kept(lab, before);
}

LAB_CASE(
    Network, FirstSynOfAReconnectionLostFencesNobody, OnStack("o2cb"), Nodes(2), Until(Ready::heartbeat),
    Nightly(),
    Guards(
        "a reset connection is re-established in time, without a quorum decision, even if its first SYN is lost")) {
  const LinkCounters counters(lab, {{2, 1}});
  QuorumExpectation quorum(lab, {});
  const Undo lost = lab.degrade({2}, {1}, {.drop = true, .match = Match::first_syn});
  {
    const Undo reset = lab.reset_connections(1, 2);
    lab.wait_event("node 2 to lose the connection", quorum.since(), 10s,
                   line_of(2, "No longer connected to"));
  }
  quorum.verify();
  lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(5s));
  counters.expect_each("first SYNs", &LinkStats::dropped_by_policy);
}

LAB_CASE(
    Network, ConnectionAttemptsGoOnAfterTheFirstHasExpired, OnStack("o2cb"), Nightly(), Until(Ready::o2cb),
    Guards(
        "o2net retries after a connection attempt has timed out, and all nodes connect once the network works")) {
  const size_t before = lab.events().position();
  {
    const Undo blocked =
        lab.degrade_both_ways(kAllNodes, kAllNodes, {.drop = true, .match = Match::tcp_port});
    for (Node* node : lab.nodes()) lab.o2cb().start_heartbeat(*node);
    for (const int node : kAllNodes)
      lab.wait_until(fmt::format("node {} to give up connecting to both others", node),
                     lab.topology().idle_timeout + 60s, [&] {
                       const size_t lines = count_matching_console_lines(
                           lab, before, node, "No connection established with node");
                       return PredicateResult{lines >= 2, fmt::format("{} lines", lines)};
                     });
  }
  lab.o2cb().wait_connected(lab.nodes(), kAllNodes, Deadline::in(60s));
  EXPECT_EQ(count_matching_console_lines(lab, before, 0, "fencing this node"), 0u);
}

LAB_CASE(
    Network, NobodyDecidesInUserMode, Nightly(), UserMode(), Part("10"),
    Guards(
        "in user mode, a node that loses both peers causes no quorum decision, and is recovered once userspace has fenced it")) {
  QuorumExpectation quorum(lab, {});
  const Undo cut = lab.cut({3}, {1, 2});
  for (const int other : {1, 2}) quorum.wait_idle(other, {3});
  quorum.wait_idle(3, {1, 2});
  quorum.verify();
  lab.step("userspace fences node 3");
  lab.kill(lab.node(3));
  recover_in_user_mode(lab, 3);
}

}  // namespace network_cases
}  // namespace o2lab
