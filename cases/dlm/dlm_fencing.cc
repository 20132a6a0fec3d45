// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the cluster stack "dlm" that check that the locks of a lost node are not released before the node
// is fenced, even if fencing fails or is delayed.
#include "dlm_case.h"

namespace o2lab {
namespace dlm_fencing_cases {

using Supply = HostPower::Supply;

LAB_CASE(
    Dlm, FencingThatFailsRecoversNothing, OnStack("dlm"), Nightly(),
    Guards("a dead node keeps its locks while its fence fails, and is recovered once a fence succeeds")) {
  DlmVictim victim(lab);
  lab.cluster().host_power().set(Supply::refuses);
  lab.kill(lab.node(3));
  wait_three_failed_fences(lab, victim.since(), recovery_latest(lab));
  victim.expect_nothing_recovered();
  lab.step("make fencing work");
  lab.cluster().host_power().set(Supply::works);
  victim.expect_recovered({1, 2}, recovery_latest(lab));
}

LAB_CASE(
    Dlm, NodeBackBeforeItsFence, OnStack("dlm"), Nightly(),
    Guards(
        "a dead node that boots and joins before anybody could fence it is recovered without a fence, and mounts again")) {
  DlmVictim victim(lab);
  lab.cluster().host_power().set(Supply::refuses);
  lab.kill(lab.node(3));
  lab.wait_event("a fence to fail", victim.since(), recovery_latest(lab), is_power_reply(3, "failed"));
  lab.step("node 3 boots");
  lab.cluster().boot({&lab.node(3)});
  victim.expect_nothing_recovered();
  lab.stack().configure({&lab.node(3)});
  victim.expect_recovered({1, 2}, recovery_latest(lab));
  lab.stack().mount(lab.node(3));
  expect_writable(lab);
}

LAB_CASE(
    Dlm, FrozenNodeIsFenced, OnStack("dlm"), Nightly(),
    Guards(
        "a node that is frozen for longer than corosync's token timeout is powered off, and only then recovered")) {
  DlmVictim victim(lab);
  auto fence = expect_isolated_node_fenced(lab, lab.node(3));
  const Undo paused = lab.pause(lab.node(3));
  fence.wait();
  victim.expect_recovered({1, 2}, recovery_latest(lab));
}

LAB_CASE(
    Dlm, OneOfTwoIsFencedAndRecoveredByTheOther, OnStack("dlm"), Nodes(2), Nightly(),
    Guards(
        "in a two-node cluster, the survivor keeps quorum, fences and recovers the other node, and keeps working")) {
  DlmVictim victim(lab, 1);
  lab.kill(lab.node(1));
  victim.expect_recovered({2}, recovery_latest(lab));
}

LAB_CASE(
    Dlm, KilledInTheMiddleOfAReplay, AnyShape(), OnStack("dlm"), Nodes(5), Nightly(),
    Guards(
        "when a node dies while it replays a journal, the others replay both journals, and no acknowledged write is lost")) {
  const auto writers = write_on_each(lab, 10);
  const std::vector<Node*> survivors = lab.nodes({1, 2, 3, 4});
  for (const Node* node : survivors) writers.at(node->number())->stop();
  const size_t before = lab.events().position();
  lab.kill(lab.node(5));
  int replaying = 0;
  {
    std::map<int, Undo> held;
    for (Node* node : survivors)
      held.emplace(node->number(), lab.fault_disk(*node, disk_hang().writes()).may_miss());
    const bool gfs2 = lab.topology().file_system == "gfs2";
    replaying = lab.wait_event("a survivor to begin the replay", before, recovery_latest(lab),
                               line_of(0, gfs2 ? ": Replaying journal" : "Begin replay journal (node 5"))
                    .node;
    lab.step("kill the replaying node");
    lab.kill(lab.node(replaying));
    ASSERT_TRUE(
        lab.events().since(before, line_of(0, gfs2 ? ": Journal replayed" : "End replay journal")).empty())
        << "the replay was not held";
  }
  for (const int dead : {replaying, 5}) wait_replayed(lab, dead, before, recovery_latest(lab) + 30s);
  for (const auto& [node, writer] : writers) lab.check_appended(*lab.survivors().front(), *writer);
  expect_writable(lab);
}

LAB_CASE(
    Dlm, FencingNodeKilledWhileItFences, OnStack("dlm"), Nodes(5), Nightly(),
    Guards("when a node dies while it fences another, a third one fences both, and both are recovered")) {
  DlmVictim victim(lab, 5);
  lab.cluster().host_power().set(Supply::holds);
  const Undo cut = lab.cut({5}, {1, 2, 3, 4});
  const Event request =
      lab.wait_event("a request to fence node 5", victim.since(), recovery_latest(lab), is_fence_request);
  ASSERT_EQ(request.fields.value("by", 0), 1) << "the lowest node fences";
  lab.kill(lab.node(1));
  victim.expect_nothing_recovered();
  auto fence = lab.expect_fence(lab.node(5), Cause::host_power, within(30s));
  lab.cluster().host_power().set(Supply::works);
  fence.wait();
  for (const int lost : {1, 5})
    lab.wait_event(fmt::format("a survivor to have node {} fenced", lost), victim.since(),
                   recovery_latest(lab) + 30s, [&](const Event& event) {
                     return event.node == lost && is_fence_request(event) && event.fields.value("by", 1) != 1;
                   });
  victim.expect_recovered({2, 3, 4}, recovery_latest(lab) + 30s);
}

LAB_CASE(
    Dlm, SteppedClocksChangeNoFence, OnStack("dlm"), Nightly(),
    Guards(
        "a node that is cut off is fenced and then recovered, although the wall clocks of the others jump between its loss and its fence")) {
  DlmVictim victim(lab);
  lab.cluster().host_power().set(Supply::holds);
  const Undo cut = lab.cut({3}, {1, 2});
  lab.wait_event("a request to fence node 3", victim.since(), recovery_latest(lab), is_fence_request);
  const Undo back = lab.step_clock(lab.node(1), -1h);
  const Undo ahead = lab.step_clock(lab.node(2), 1h);
  lab.let_pass("no recovery before the fence", 10s);
  victim.expect_nothing_recovered();
  auto fence = lab.expect_fence(lab.node(3), Cause::host_power, within(30s));
  lab.cluster().host_power().set(Supply::works);
  fence.wait();
  victim.expect_recovered({1, 2}, recovery_latest(lab));
}

LAB_CASE(Dlm, FenceAgentThatLiesIsNamed, OnStack("dlm"), WithoutUmount(), Nightly(),
         Guards("the audits report a node whose locks are released while it is still running and writing")) {
  lab.expect_audit("fence_before_lock_recovery", "gave away the locks of node3 while that still ran");
  lab.expect_audit("no_write_after_fence", "node3 wrote to shared0 after node");
  for (Node* node : lab.nodes()) node->sh("printf '#!/bin/sh\\ncat >/dev/null\\n' >/usr/sbin/fence_o2lab");
  // The loop overwrites the file in place and bypasses the journal, so node 3 needs no additional lock.
  lab.node(3).sh("dd if=/dev/zero of=/mnt/file bs=64k count=1 conv=fsync status=none");
  const auto writes = lab.node(3).start(
      "while dd if=/dev/zero of=/mnt/file bs=4k count=1 conv=notrunc oflag=direct status=none; do echo written; sleep 1; done");
  lab.wait_until("node 3 to write", 30s, [&] {
    return PredicateResult{writes->lines().size() >= 2, "it has not"};
  });
  const size_t before = lab.events().position();
  const Undo cut = lab.cut({3}, {1, 2});
  wait_dropped(lab, 0, 3, before, recovery_latest(lab));
  const size_t so_far = writes->lines().size();
  lab.wait_until("node 3 to write on", 30s, [&] {
    return PredicateResult{writes->lines().size() >= so_far + 2, "it has not"};
  });
}

/// Splits the network so that no partition has quorum, and expects no fence and no recovery. When the network
/// is restored, dlm_controld sees nodes that rejoin with their old locks and kills their corosync. The case
/// therefore restarts the cluster, as an operator would have to.
void expect_split_without_quorum_is_safe(Lab& lab, const std::function<Undo()>& split) {
  DlmVictim victim(lab);
  {
    const Undo cut = split();
    wait_quorate(lab, lab.nodes(), false);
    lab.let_pass("nobody may fence without quorum", 10s);
    expect_nobody_fenced(lab, victim.since());
    victim.expect_nothing_recovered();
    // The power switch delays all fence requests, because the order in which the nodes reconnect decides
    // which nodes are evicted.
    lab.cluster().host_power().set(Supply::holds);
  }
  lab.let_pass("the nodes reconnect", time_to_detect_and_fence(lab));
  victim.expect_nothing_recovered();
  lab.step("restart all nodes");
  lab.kill(lab.nodes());
  lab.cluster().host_power().set(Supply::works);
  wait_until_power_switch_idle(lab, victim.since());
  lab.cluster().boot(lab.nodes());
  lab.stack().configure(lab.nodes());
  for (Node* node : lab.nodes()) lab.stack().mount(*node);
  victim.expect_records();
}

LAB_CASE(
    Dlm, QuorumLostByAllAndBack, OnStack("dlm"), Nightly(),
    Guards(
        "when all nodes are isolated from each other and then reconnect, no lock is released without a fence, and no acknowledged write is lost")) {
  expect_split_without_quorum_is_safe(lab, [&] { return lab.cut({1, 2, 3}, {1, 2, 3}); });
}

LAB_CASE(
    Dlm, TwoEqualHalvesHealed, OnStack("dlm"), Nodes(4), Nightly(),
    Guards(
        "when four nodes split in half and then reconnect, no lock is released without a fence, and no acknowledged write is lost")) {
  expect_split_without_quorum_is_safe(lab, [&] { return lab.cut({1, 2}, {3, 4}); });
}

}  // namespace dlm_fencing_cases
}  // namespace o2lab
