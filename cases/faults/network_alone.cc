// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with a single kind of network fault (network.cc combines them), and cases in which a link is silent
// until just before or just after a timeout.
#include <gtest/gtest.h>

#include "network_case.h"
#include "quorum_row.h"

namespace o2lab {
namespace network_alone_cases {

using Match = LinkPolicy::Match;

const NodeSet kAllNodes = {1, 2, 3};
const Links kAllLinks = {{1, 2}, {1, 3}, {2, 1}, {2, 3}, {3, 1}, {3, 2}};

/// Runs a workload with `policy` on every link. The switch counter `count` must show that the policy took
/// effect, and neither the nodes nor the data may be affected.
void expect_link_fault_harmless(Lab& lab, const LinkPolicy& policy, const char* name, LinkCounter count) {
  SharedWork work(lab);
  const LinkCounters counters(lab, kAllLinks);
  QuorumExpectation quorum(lab, {});
  Undo bad = lab.degrade_links(kAllLinks, policy);
  work.wait_for(10, 180s);
  quorum.verify();
  expect_connections_kept(lab, quorum.since());
  counters.expect_each(name, count);
  bad.now();
  work.check();
  expect_all_alive(lab, quorum.since());
}

LAB_CASE(
    Network, LossAloneDisturbsNobody, Nightly(),
    Guards(
        "losing 10 % of all frames, or of the DLM's TCP segments, triggers no quorum decision and loses no data")) {
  // At this rate, corosync sometimes loses its token for longer than the timeout. The switch
  // cannot single out SCTP.
  const Match match = lab.has_o2cb() || lab.topology().dlm_protocol == "sctp" ? Match::all : Match::tcp_port;
  expect_link_fault_harmless(lab, {.loss = 0.1, .match = match}, "lost", &LinkStats::lost);
}

LAB_CASE(Network, DuplicatesAloneDisturbNobody, Nightly(),
         Guards("duplicating 30 % of all frames triggers no quorum decision and duplicates no data")) {
  expect_link_fault_harmless(lab, {.duplicate = 0.3}, "duplicated", &LinkStats::duplicated);
}

LAB_CASE(Network, ReorderAloneDisturbsNobody, Nightly(),
         Guards("reordering 30 % of all frames triggers no quorum decision and damages no data")) {
  expect_link_fault_harmless(lab, {.reorder = 0.3}, "reordered", &LinkStats::reordered);
}

LAB_CASE(Network, FlippedBitsAloneDisturbNobody, Nightly(),
         Guards("corrupting 10 % of all TCP segments triggers no quorum decision and damages no data")) {
  expect_link_fault_harmless(lab, {.corrupt = 0.1, .match = Match::tcp_port}, "corrupted",
                             &LinkStats::corrupted);
}

// The following cases delay frames instead of cutting the link. A delay causes one silence of known length,
// whereas TCP's backoff would roughly double the silence of a cut. Only o2net frames are delayed, because a
// node that does not reply to ARP is treated as unreachable.

LAB_CASE(
    Network, SilenceJustUnderTheIdleTimeoutIsNone, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "replies that arrive half a second before the idle timeout cause no idle report, closed connection or quorum decision")) {
  const LinkCounters counters(lab, kAllLinks);
  QuorumExpectation quorum(lab, {});
  // The link is silent for a whole round trip, because TCP considers the first delayed frames lost and sends
  // no other data until they are acknowledged.
  const Duration round_trip = lab.topology().idle_timeout - lab.topology().keepalive_delay - 500ms;
  const Undo late =
      lab.degrade_both_ways(kAllNodes, kAllNodes, {.delay = round_trip / 2, .match = Match::tcp_port});
  quorum.verify();
  counters.expect_each("delayed", &LinkStats::delayed);
  EXPECT_TRUE(lab.events().since(quorum.since(), line_of(0, "has been idle for")).empty());
  expect_connections_kept(lab, quorum.since());
  expect_all_alive(lab, quorum.since());
}

LAB_CASE(
    Network, SilenceJustUnderTheDecisionFencesNobody, Nightly(), Until(Ready::heartbeat), FromPart("01"),
    Guards(
        "a node whose frames arrive again one second before the quorum deadline triggers no quorum decision")) {
  QuorumExpectation quorum(lab, {});
  // Only one direction is delayed, because delaying the replies to node 3 as well would lengthen the time in
  // which the link carries no o2net traffic.
  const Undo late = lab.degrade(
      {3}, {1, 2}, {.delay = lab.topology().quorum_decision_earliest() - 1s, .match = Match::tcp_port});
  for (const int other : {1, 2}) quorum.wait_idle(other, {3});
  quorum.verify();
  expect_connections_kept(lab, quorum.since());
  expect_all_alive(lab, quorum.since());
}

LAB_CASE(
    Network, SilenceJustOverTheDecisionFences, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "a node whose frames would arrive again just after the quorum deadline fences itself, and the other nodes stay up")) {
  QuorumExpectation quorum(lab, verdicts_after_split({3}, {1, 2}));
  const Undo late = lab.degrade_both_ways(
      {3}, {1, 2}, {.delay = lab.topology().quorum_decision_latest() + kHostSlack, .match = Match::tcp_port});
  quorum.verify();
  expect_not_declared_dead(lab, {1, 2}, quorum.since());
}

}  // namespace network_alone_cases
}  // namespace o2lab
