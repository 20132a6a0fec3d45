// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for the cluster stack "dlm" in which a daemon is killed or stopped, and cases for fcntl locks and
// SCTP.
#include "dlm_case.h"

namespace o2lab {
namespace dlm_daemons_cases {

void expect_fenced_after_daemon_is_killed(Lab& lab, const std::string& daemon) {
  DlmVictim victim(lab);
  auto fence = lab.expect_fence(lab.node(3), Cause::host_power, within(lab.stack().bounds().dead_latest));
  lab.signal(lab.node(3), daemon, "KILL");
  fence.wait();
  victim.expect_recovered({1, 2}, recovery_latest(lab));
}

LAB_CASE(
    Dlm, NodeWithoutDlmControldIsFenced, OnStack("dlm"), Nightly(),
    Guards("a node whose dlm_controld is killed is fenced and recovered, and loses no acknowledged write")) {
  expect_fenced_after_daemon_is_killed(lab, "dlm_controld");
}

LAB_CASE(Dlm, NodeWithoutCorosyncIsFenced, OnStack("dlm"), Nightly(),
         Guards("a node whose corosync is killed is fenced and recovered, and loses no acknowledged write")) {
  expect_fenced_after_daemon_is_killed(lab, "corosync");
}

LAB_CASE(
    Dlm, StoppedDlmControldHoldsUpAMount, OnStack("dlm"), Nightly(),
    Guards(
        "while dlm_controld is stopped on one node, locks work, no node is fenced and no node can join; a pending mount succeeds once dlm_controld continues")) {
  const size_t before = lab.events().position();
  lab.stack().umount(lab.node(2));
  lab.stack().wait_members(lab.nodes({1, 3}), {1, 3}, Deadline::in(30s));
  lab.signal(lab.node(3), "dlm_controld", "STOP");
  expect_writable(lab, lab.nodes({1, 3}));
  const auto mount = lab.stack().begin_mount(lab.node(2));
  lab.let_pass("time for a fence", time_to_detect_and_fence(lab));
  EXPECT_TRUE(mount->running()) << "node 2 has joined without a word of node 3";
  lab.signal(lab.node(3), "dlm_controld", "CONT");
  mount->wait(Deadline::in(60s)).check();
  expect_writable(lab, lab.nodes({2}));
  expect_nobody_fenced(lab, before);
}

LAB_CASE(
    Dlm, FcntlLockGoesFromNodeToNode, OnStack("dlm"), Nightly(),
    Guards(
        "an fcntl lock has one holder in the cluster, and passes to a waiting node when the holder releases it or dies")) {
  auto first = lab.lock(lab.node(1), "/mnt/lock", LockKind::fcntl);
  first->wait_granted(30s);
  const auto second = lab.lock(lab.node(3), "/mnt/lock", LockKind::fcntl);
  EXPECT_NE(lab.node(2).run("o2work lock /mnt/lock --posix --try").out.find("busy"), std::string::npos);
  lab.let_pass("node 3 must wait", 5s);
  EXPECT_FALSE(second->granted()) << "node 3 has the lock that node 1 holds";
  first.reset();
  second->wait_granted(30s);
  const auto third = lab.lock(lab.node(2), "/mnt/lock", LockKind::fcntl);
  lab.let_pass("node 2 must wait", 5s);
  EXPECT_FALSE(third->granted()) << "node 2 has the lock that node 3 holds";
  lab.kill(lab.node(3));
  third->wait_granted(recovery_latest(lab));
}

LAB_CASE(Dlm, DeathIsRecoveredOverSctp, OnStack("dlm"), DlmOver("sctp"), Nightly(),
         Guards("with SCTP in place of TCP, the locks and the journal of a dead node are recovered")) {
  DlmVictim victim(lab);
  EXPECT_NE(lab.node(1).sh("cat /proc/net/sctp/assocs").find("21064"), std::string::npos);
  lab.kill(lab.node(3));
  victim.expect_recovered({1, 2}, recovery_latest(lab));
}

}  // namespace dlm_daemons_cases
}  // namespace o2lab
