// SPDX-License-Identifier: GPL-2.0-or-later
// Failover with `o2member watch` and sbd: poison pills on a small disk of their own (the second volume). The
// audit fence_before_down reads the pills from the log of that disk.
#include <gtest/gtest.h>

#include "sbd.h"
#include "watch_case.h"

namespace o2lab {
namespace failover_watch_sbd_cases {

/// sbd and the watch without a fencing command, so that it uses sbd; writers on node 3, which is to be cut
/// off, and on node 1.
struct SbdWatched {
  explicit SbdWatched(Lab& lab)
      : sbd(lab),
        cluster(lab, {}, {{1, 2, 3}},
                [](MemberWatch& watch) { watch.set_fencing("", Sbd::kMessageWait + MemberWatch::kFencing); }),
        writers(lab, 3, 1) {}
  Window fenced() { return between(cluster.watch().fenced_earliest(), cluster.watch().fenced_latest()); }
  Sbd sbd;
  Watched cluster;
  const Writers writers;
};

LAB_CASE(
    FailoverWatchSbd, CutOffIsPoisonedBeforeItIsUnlinked, OnTopology("stack-three-node"), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "without a fencing command, o2member watch resets a cut-off node by an sbd poison pill before its links are removed")) {
  SbdWatched all(lab);
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill, all.fenced());
  const TimePoint begun = Clock::now();
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  all.cluster.expect_recovered(3, before, begun, all.writers, {});
  all.sbd.end();
}

LAB_CASE(
    FailoverWatchSbd, PillThatIsNotWrittenProvesNothing, OnTopology("stack-three-node"), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node stays a member while its sbd poison pill cannot be written, even if sbd reports it as delivered")) {
  SbdWatched all(lab);
  MemberWatch& watch = all.cluster.watch();
  Undo unwritable = lab.fault_disk(lab.nodes({1, 2}), disk_eio().writes().of_volume(1));
  const Undo cut = lab.cut({3}, {1, 2});
  watch.wait_said(lab.node(1), "fencing of node number 3 failed", 1, watch.fenced_latest());
  for (Node* node : lab.nodes({1, 2})) EXPECT_EQ(links_on(lab, *node), links_to({1, 2, 3})) << node->name();
  EXPECT_TRUE(lab.node(3).running());
  lab.step("the disk of sbd is writable again");
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill, within(watch.fenced_latest()));
  const TimePoint works = Clock::now();
  unwritable.now();
  fence.wait();
  all.cluster.expect_recovered(3, before, works, all.writers, {});
  all.sbd.end();
}

LAB_CASE(
    FailoverWatchSbd, UnreadPillProvesNothingWhileCorosyncHasTheNode, OnTopology("stack-three-node"),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(), Nodes(2), Volumes(2),
    Guards("o2member sbd fails when a node does not read its poison pill and stays a member of corosync")) {
  Sbd sbd(lab);
  Corosync corosync(lab.cluster(), lab.hub());
  corosync.start(lab.nodes());
  sbd.stop(lab.node(2));
  const CommandResult result = lab.node(1).run("O2MEMBER_FENCE_TIMEOUT=50000 o2member sbd node2", 120s);
  EXPECT_EQ(result.exit_status, 1);
  EXPECT_NE(result.err.find("still in corosync"), std::string::npos) << result.err;
  sbd.end();
}

}  // namespace failover_watch_sbd_cases
}  // namespace o2lab
