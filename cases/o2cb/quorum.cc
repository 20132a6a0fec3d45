// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for quorum decisions with disk heartbeat. They cover each outcome of o2quo_make_decision()
// (fs/ocfs2/cluster/quorum.c). Simple network partitions are in fencing.cc.
#include "caseapi/lab.h"
#include "quorum_row.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace quorum_cases {

LAB_CASE(Quorum, EachOfThreeAloneFences, OnStack("o2cb"), Until(Ready::heartbeat),
         Guards("when three nodes all lose each other, none has a majority and all fence themselves")) {
  QuorumExpectation quorum(lab, verdicts_after_split({1, 2, 3}, {1, 2, 3}));
  const Undo cut = lab.cut({1, 2, 3}, {1, 2, 3});
  quorum.verify();
}

LAB_CASE(
    Quorum, LowestDoesNotSaveAMinorityOfFive, OnStack("o2cb"), Nodes(5), Until(Ready::heartbeat), Nightly(),
    Guards(
        "two of five nodes that are cut off fence themselves although they include the lowest node number")) {
  QuorumExpectation quorum(lab, verdicts_after_split({1, 2}, {3, 4, 5}));
  const Undo cut = lab.cut({1, 2}, {3, 4, 5});
  quorum.verify();
}

LAB_CASE(Quorum, LowestDoesNotSaveOneOfFour, OnStack("o2cb"), Nodes(4), Until(Ready::heartbeat), Nightly(),
         Guards("the lowest of four nodes fences itself when it is cut off from the other three")) {
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {2, 3, 4}));
  const Undo cut = lab.cut({1}, {2, 3, 4});
  quorum.verify();
}

LAB_CASE(
    Quorum, EachNodeOfAChainDecidesForItself, OnStack("o2cb"), Nightly(), Nodes(4), Until(Ready::heartbeat),
    Guards(
        "in the chain 3-1-2-4, only node 4 fences itself: it reaches half of the nodes, but not the lowest")) {
  QuorumExpectation quorum(lab, verdicts_after_cuts({1, 2, 3, 4}, {{{4}, {1, 3}}, {{3}, {2}}}));
  const Undo first = lab.cut({4}, {1, 3});
  const Undo second = lab.cut({3}, {2});
  quorum.verify();
}

LAB_CASE(
    Quorum, LinkThatWorksOneWayIsLost, OnStack("o2cb"), Until(Ready::heartbeat), Nightly(),
    Guards(
        "links that work in one direction only count as lost, so a node with two such links fences itself")) {
  QuorumExpectation quorum(lab, verdicts_after_split({3}, {1, 2}), lab.topology().keepalive_delay);
  const Undo inbound_cut = lab.cut_one_way({2}, {3});
  const Undo outbound_cut = lab.cut_one_way({3}, {1});
  quorum.verify();
}

LAB_CASE(
    Quorum, SilenceThatEndsInTimeIsForgotten, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "links that recover before the quorum deadline trigger no decision, and count as connected in the next one")) {
  QuorumExpectation quorum(lab, {});
  {
    const Undo cut = lab.cut({3}, {1, 2});
    for (const int other : {1, 2}) quorum.wait_idle(other, {3});
    quorum.wait_idle(3, {1, 2});
  }
  // TCP doubles its retransmission timeout after each loss. The link therefore stays silent after the repair
  // for about as long as it was cut.
  const Duration latest = 2 * lab.topology().idle_timeout;
  if (has_tracepoints(lab)) {
    for (const auto& [observer, peer] : {std::pair(1, 3), std::pair(2, 3), std::pair(3, 1), std::pair(3, 2)})
      lab.wait_event(fmt::format("node {} to hear node {} again", observer, peer), quorum.since(), latest,
                     [o = observer, p = peer](const Event& e) {
                       return e.node == o && e.is(event_type::kO2netConnectionChanged) &&
                              e.fields.value("event", "") == "recovered" &&
                              e.fields.value("node", "") == std::to_string(p);
                     });
  } else {
    lab.let_pass("time for the connections to recover", latest);
  }
  quorum.expect_undecided();
  QuorumExpectation next(lab, verdicts_after_cuts({1, 2, 3}, {{{2}, {3}}}));
  const Undo cut = lab.cut({2}, {3});
  // The allowed time window for the quorum decision starts at the second network cut. A decision that is left
  // over from the first cut would therefore be reported as too early.
  next.verify();
}

LAB_CASE(Quorum, WhoLeavesDuringTheHoldDoesNotCount, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
         Guards("a node that stops its heartbeat while a quorum decision is pending is not counted in it")) {
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {2}));
  const Undo cut = lab.cut({1}, {2, 3});
  quorum.wait_idle(1, {2, 3});
  quorum.wait_idle(2, {1});
  lab.o2cb().stop_heartbeat(lab.node(3));
  lab.o2cb().wait_live(lab.nodes({1, 2}), {1, 2}, Deadline::in(8s));
  quorum.verify();
}

LAB_CASE(Quorum, WhoDiesDuringTheHoldDoesNotCount, OnStack("o2cb"), Until(Ready::heartbeat), Nightly(),
         Guards("a node that dies while a quorum decision is pending is not counted in it")) {
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {2}));
  const Undo cut = lab.cut({1}, {2, 3});
  lab.kill(lab.node(3));
  quorum.verify();
}

LAB_CASE(
    Quorum, WhoIsGoneTakesItsHoldAlong, OnStack("o2cb"), Until(Ready::heartbeat), Nightly(),
    Guards(
        "no quorum decision is made when all lost nodes stop their heartbeat or die before the deadline")) {
  QuorumExpectation quorum(lab, {});
  const Undo cut = lab.cut({1}, {2});
  lab.kill(lab.node(3));
  quorum.wait_idle(1, {2, 3});
  quorum.wait_idle(2, {1});
  lab.o2cb().stop_heartbeat(lab.node(2));
  quorum.verify();
  EXPECT_EQ(lab.o2cb().live_nodes(lab.node(1)), NodeSet{1});
}

LAB_CASE(
    Quorum, TwoDecideAgainWhenTheNodeBetweenThemDies, Until(Ready::heartbeat), Nightly(), FromPart("01"),
    Guards(
        "two nodes that cannot reach each other decide again when the third one, which reached both, dies")) {
  const size_t before = lab.events().position();
  const Undo cut = lab.cut({1}, {3});
  for (const int node : {1, 3})
    for (const char* seen_by : {"quorum_decision", "o2quo_decision"})  // console and trace
      lab.wait_event(fmt::format("node {} to decide", node), before, quorum_window(lab).within + 5s,
                     [&](const Event& event) { return event.node == node && event.kind == seen_by; });
  // Node 2 must die before o2net reports another idle timeout on the cut link. That timeout would trigger a
  // quorum decision, and so hide that the death itself triggered none.
  const Topology& topology = lab.topology();
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {3}),
                           between(topology.dead_earliest(), topology.dead_latest() + kHostSlack));
  lab.kill(lab.node(2));
  quorum.verify(false);
}

LAB_CASE(
    Quorum, WhoComesDuringTheHoldMustConnectFirst, OnStack("o2cb"), Nightly(), Until(Ready::o2cb),
    Guards(
        "a node that starts its heartbeat during a pending quorum decision delays that decision on each node until the two are connected")) {
  lab.o2cb().start_heartbeat_everywhere(lab.nodes({1, 2}));
  const Verdicts verdicts = verdicts_after_cuts({1, 2, 3}, {{{1}, {2}}});
  QuorumExpectation quorum(lab, {{2, verdicts.at(2)}});
  const Undo cut = lab.cut({1}, {2});
  Undo newcomer = lab.cut({1}, {3});
  lab.o2cb().start_heartbeat(lab.node(3));
  lab.o2cb().wait_live(lab.nodes(), {1, 2, 3}, Deadline::in(10s));
  quorum.wait_idle(1, {2});
  quorum.wait_idle(2, {1});
  quorum.verify();
  lab.step("node 3 connects to node 1, which can then decide");
  QuorumExpectation next(lab, {{1, verdicts.at(1)}}, within(lab.topology().idle_timeout + 4s + kHostSlack));
  newcomer.now();
  next.verify(false);
}

LAB_CASE(
    Quorum, WhoWasAnotherNodeBeforeStillDecides, Nightly(), Nodes(2), Until(Ready::o2cb), FromPart("01"),
    Guards("a node whose number was changed without reloading the modules still makes its quorum decision")) {
  Node& node = lab.node(2);
  node.sh(
      fmt::format("set -e; c={}; echo 0 > $c/node/node2/local; rmdir $c/node/* $c\n"
                  "mkdir $c $c/node/old; cd $c/node/old\n"
                  "echo {} > ipv4_port; echo {} > ipv4_address; echo 5 > num; echo 1 > local\n"
                  "cd /; rmdir $c/node/old $c",
                  o2cb_script::cluster_dir(lab.topology()), o2cb_script::kPort, o2cb_script::address(2)));
  lab.o2cb().configure({&node});
  lab.o2cb().start_heartbeat_everywhere(lab.nodes());
  QuorumExpectation quorum(lab, verdicts_after_split({1}, {2}));
  const Undo cut = lab.cut({1}, {2});
  quorum.verify();
}

/// Resets the connection between the two nodes and waits until `second` has noticed.
void reset_connection(Lab& lab, const QuorumExpectation& quorum, int first, int second) {
  const Undo reset = lab.reset_connections(first, second);
  lab.wait_event(fmt::format("node {} to lose the connection", second), quorum.since(), 5s,
                 line_of(second, "No longer connected to"));
}

LAB_CASE(
    Quorum, ConnectionMadeAgainInTimeCounts, OnStack("o2cb"), Nodes(2), Until(Ready::heartbeat), Nightly(),
    Guards("a reset connection that is re-established before the quorum deadline triggers no decision")) {
  QuorumExpectation quorum(lab, {});
  reset_connection(lab, quorum, 1, 2);
  quorum.verify();
  lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(5s));
}

LAB_CASE(
    Quorum, ResetConnectionIsLostAtOnce, AnyAscendingShape("sparse"), OnStack("o2cb"), Nodes(2),
    Until(Ready::heartbeat),
    Guards(
        "a connection that is reset and cannot be re-established counts as lost at once, without waiting for the idle timeout")) {
  const Topology& topology = lab.topology();
  QuorumExpectation quorum(
      lab, verdicts_after_split({1}, {2}),
      between(topology.still_up_delay() - 500ms,
              topology.keepalive_delay + topology.timeouts().still_up_latest() + kHostSlack));
  // The cut must follow the reset. If an ACK of node 2 were lost, node 1 would only retransmit, and node 2
  // would ignore a reset with that old sequence number.
  reset_connection(lab, quorum, 1, 2);
  const Undo cut = lab.cut({1}, {2});
  quorum.verify();
}

}  // namespace quorum_cases
}  // namespace o2lab
