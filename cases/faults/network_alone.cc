// SPDX-License-Identifier: GPL-2.0-or-later
// One network fault at a time (all at once: network.cc), and silence that ends just before or just after a
// timeout.
#include <gtest/gtest.h>

#include "network_case.h"
#include "quorum_row.h"

namespace o2lab {
namespace network_alone_cases {

using Match = LinkPolicy::Match;

const NodeSet kThree = {1, 2, 3};
const Links kAllOfThree = {{1, 2}, {1, 3}, {2, 1}, {2, 3}, {3, 1}, {3, 2}};

/// Works with `policy` on every link: `count` must show its effect, and it must disturb neither nodes nor
/// data.
void expect_harmless(Lab& lab, const LinkPolicy& policy, const char* name, Count count) {
  SharedWork work(lab);
  const Counted counted(lab, kAllOfThree);
  Row row(lab, {});
  Undo bad = lab.degrade_links(kAllOfThree, policy);
  work.wait_for(10, 180s);
  row.judge();
  expect_connections_kept(lab, row.since());
  counted.expect_each(name, count);
  bad.now();
  work.check();
  nobody_misses_anybody(lab, row.since());
}

LAB_CASE(Network, LossAloneDisturbsNobody, Nightly(),
         Guards("losing 10 % of all frames triggers no quorum decision and loses no data")) {
  expect_harmless(lab, {.loss = 0.1}, "lost", &PairStats::lost);
}

LAB_CASE(Network, DuplicatesAloneDisturbNobody, Nightly(),
         Guards("duplicating 30 % of all frames triggers no quorum decision and duplicates no data")) {
  expect_harmless(lab, {.duplicate = 0.3}, "duplicated", &PairStats::duplicated);
}

LAB_CASE(Network, ReorderAloneDisturbsNobody, Nightly(),
         Guards("reordering 30 % of all frames triggers no quorum decision and damages no data")) {
  expect_harmless(lab, {.reorder = 0.3}, "reordered", &PairStats::reordered);
}

LAB_CASE(Network, FlippedBitsAloneDisturbNobody, Nightly(),
         Guards("corrupting 10 % of all TCP segments triggers no quorum decision and damages no data")) {
  expect_harmless(lab, {.corrupt = 0.1, .match = Match::tcp_port}, "corrupted", &PairStats::corrupted);
}

// A delay gives one silence of known length, while after a cut TCP would stay silent for about as long again.
// Only o2net frames are delayed, as a node without ARP replies counts as gone.

LAB_CASE(
    Network, SilenceJustUnderTheIdleTimeoutIsNone, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "replies that arrive half a second before the idle timeout cause no idle report, closed connection or quorum decision")) {
  const Counted counted(lab, kAllOfThree);
  Row row(lab, {});
  // TCP takes the first frames for lost and sends no others for a whole round trip.
  const Duration answer = lab.topology().idle_timeout - lab.topology().keepalive_delay - 500ms;
  const Undo late = lab.degrade_both_ways(kThree, kThree, {.delay = answer / 2, .match = Match::tcp_port});
  row.judge();
  counted.expect_each("delayed", &PairStats::delayed);
  EXPECT_TRUE(lab.events().since(row.since(), line_of(0, "has been idle for")).empty());
  expect_connections_kept(lab, row.since());
  nobody_misses_anybody(lab, row.since());
}

LAB_CASE(
    Network, SilenceJustUnderTheDecisionFencesNobody, Nightly(), Until(Ready::heartbeat), FromPart("01"),
    Guards("a node that is heard again one second before the quorum deadline triggers no quorum decision")) {
  Row row(lab, {});
  // One way only, as a delayed reply to node 3 would add to the silence.
  const Undo late = lab.degrade(
      {3}, {1, 2}, {.delay = lab.topology().quorum_decision_earliest() - 1s, .match = Match::tcp_port});
  for (const int other : {1, 2}) row.wait_idle(other, {3});
  row.judge();
  expect_connections_kept(lab, row.since());
  nobody_misses_anybody(lab, row.since());
}

LAB_CASE(
    Network, SilenceJustOverTheDecisionFences, OnStack("o2cb"), Nightly(), Until(Ready::heartbeat),
    Guards(
        "a node that would be heard again just after the quorum deadline fences itself, and the others stay")) {
  Row row(lab, {{1, stays(2, 3)}, {2, stays(2, 3)}, {3, fences(1, 3)}});
  const Undo late = lab.degrade_both_ways(
      {3}, {1, 2}, {.delay = lab.topology().quorum_decision_latest() + kHostSlack, .match = Match::tcp_port});
  row.judge();
  nobody_misses(lab, {1, 2}, row.since());
}

}  // namespace network_alone_cases
}  // namespace o2lab
