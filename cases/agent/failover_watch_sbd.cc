// SPDX-License-Identifier: GPL-2.0-or-later
// Failover cases with `o2member watch` and sbd. The poison pills are on a small dedicated disk (the second
// volume). The audit fence_before_down finds the pills in the request log of that disk.
#include <gtest/gtest.h>

#include "sbd.h"
#include "watch_case.h"

namespace o2lab {
namespace failover_watch_sbd_cases {

/// Runs sbd and `o2member watch`, which fences through sbd because it has no fencing command. Writers run on
/// node 1, and on node 3, which the cases isolate.
struct WatchedClusterWithSbd {
  explicit WatchedClusterWithSbd(Lab& lab)
      : sbd(lab),
        cluster(lab, {}, {{1, 2, 3}},
                [](MemberWatch& watch) {
                  watch.set_fencing("", Sbd::kMessageWait + MemberWatch::kMaxFenceDuration);
                }),
        writers(lab, 3, 1) {}
  Window fence_window() {
    return between(cluster.watch().fenced_earliest(), cluster.watch().fenced_latest());
  }
  Sbd sbd;
  WatchedCluster cluster;
  const Writers writers;
};

LAB_CASE(
    FailoverWatchSbd, CutOffIsPoisonedBeforeItIsUnlinked, OnTopology("stack-three-node"), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "without a fencing command, o2member watch resets a cut-off node by an sbd poison pill before its links are removed")) {
  WatchedClusterWithSbd setup(lab);
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill, setup.fence_window());
  const TimePoint begun = Clock::now();
  const Undo cut = lab.cut({3}, {1, 2});
  fence.wait();
  setup.cluster.expect_recovered(3, before, begun, setup.writers, {});
  setup.sbd.stop_all_and_reformat_disk();
}

LAB_CASE(
    FailoverWatchSbd, PillThatIsNotWrittenProvesNothing, OnTopology("stack-three-node"), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node stays a member while its sbd poison pill cannot be written, even if sbd reports it as delivered")) {
  WatchedClusterWithSbd setup(lab);
  MemberWatch& watch = setup.cluster.watch();
  Undo unwritable = lab.fault_disk(lab.nodes({1, 2}), disk_eio().writes().of_volume(1));
  const Undo cut = lab.cut({3}, {1, 2});
  watch.wait_logged(lab.node(1), "fencing of node number 3 failed", 1, watch.fenced_latest());
  for (Node* node : lab.nodes({1, 2}))
    EXPECT_EQ(membership_links_on(lab, *node), format_membership_links({1, 2, 3})) << node->name();
  EXPECT_TRUE(lab.node(3).running());
  lab.step("the disk of sbd is writable again");
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(3), Cause::poison_pill, within(watch.fenced_latest()));
  const TimePoint writable_at = Clock::now();
  unwritable.now();
  fence.wait();
  setup.cluster.expect_recovered(3, before, writable_at, setup.writers, {});
  setup.sbd.stop_all_and_reformat_disk();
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
  sbd.stop_all_and_reformat_disk();
}

}  // namespace failover_watch_sbd_cases
}  // namespace o2lab
