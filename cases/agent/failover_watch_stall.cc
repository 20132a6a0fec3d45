// SPDX-License-Identifier: GPL-2.0-or-later
// `o2member watch` where nodes would wait for ever while corosync sees nothing wrong.
#include <gtest/gtest.h>

#include "watch_case.h"

namespace o2lab {
namespace failover_watch_stall_cases {

constexpr MemberWatch::Patience kPatience{.stall = 20s};
/// The stall timeout, the time between two looks, and a busy host.
constexpr Duration kGivenUp = kPatience.stall + 45s;

/// Node 3 says `text` about the fault, resets itself, and is recovered.
void expect_node_gives_up(Lab& lab, const std::string& text, const std::function<Undo()>& fault) {
  Watched cluster(lab, kPatience);
  const Writers writers(lab, 3, 1);
  const size_t before = lab.events().position();
  auto reset = lab.expect_fence(lab.node(3), Cause::own_link, between(kPatience.stall / 2, kGivenUp));
  const Undo held = fault();
  cluster.watch().wait_said(lab.node(3), text, 1, kGivenUp);
  cluster.expect_recovered(3, before, reset.wait().at, writers);
}

LAB_CASE(FailoverWatch, NodeWhoseDiskHangsResetsItself, OnTopology("stack-three-node"), Until(Ready::o2cb),
         UserMode(), Part("10"), Nightly(),
         Guards("a node whose disk hangs resets itself after the stall timeout, and is recovered")) {
  expect_node_gives_up(lab, "does not answer", [&] { return lab.fault_disk(lab.node(3), disk_hang()); });
}

LAB_CASE(
    FailoverWatch, NodeThatOnlyCorosyncReachesResetsItself, OnTopology("stack-three-node"),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node whose OCFS2 connections break while corosync's work is named by o2member check, resets itself, and is recovered")) {
  expect_node_gives_up(lab, "is broken", [&] {
    const auto check = [&] { return lab.node(1).run("o2member check --nodes own", 60s); };
    const CommandResult ready = check();
    EXPECT_TRUE(ready.ok() && ready.out.find("mount (on /mnt, used by o2work") != std::string::npos)
        << ready.out;
    Undo cut = lab.degrade_both_ways({3}, {1, 2}, {.drop = true, .match = LinkPolicy::Match::tcp_port});
    lab.wait_until("o2member check to name node 3", kGivenUp, [&] {
      const std::string said = check().out;
      return Seen{said.find("no working connection to node3:") != std::string::npos, said};
    });
    return cut;
  });
}

LAB_CASE(
    FailoverWatch, NodeWhoseConnectionsStayClosedResetsItself, OnTopology("stack-three-node"),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node whose OCFS2 connections are closed and refused while corosync's work resets itself, and is recovered")) {
  expect_node_gives_up(lab, "is broken", [&] { return lab.degrade_both_ways({3}, {1, 2}, {.reset = true}); });
}

LAB_CASE(
    FailoverWatch, WatchThatHangsHasItsNodeFenced, OnTopology("stack-three-node"), Until(Ready::o2cb),
    UserMode(), Part("10"), Nightly(),
    Guards("a watch that hangs is killed after the stall timeout, and its node is fenced and recovered")) {
  Watched cluster(lab, kPatience);
  const Writers writers(lab, 1, 2);
  const size_t before = lab.events().position();
  const Window fenced = between(kPatience.stall / 2, kGivenUp + MemberWatch::kFencing);
  auto fence = lab.expect_fence(lab.node(1), Cause::host_power, fenced);
  const TimePoint stopped = Clock::now();
  lab.node(1).sh("kill -STOP $(cat /run/o2member.pid)");
  fence.wait();
  cluster.expect_recovered(1, before, stopped, writers, fenced);
}

LAB_CASE(
    FailoverWatch, SwitchThatComesBackPortByPortResetsNobody, OnTopology("stack-three-node"),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "after an outage of the whole network, the first two nodes that meet give the third the patience anew")) {
  constexpr Duration kLost = 45s;
  Watched cluster(lab, {.lost = kLost});
  const size_t before = lab.events().position();
  Undo last = lab.cut({3}, {1, 2});
  {
    const Undo first = lab.cut({1}, {2});
    lab.let_pass("the switch is off", Corosync::detected_latest(3) + kLost);
  }
  cluster.watch().corosync().wait_members(lab.nodes({1, 2}), {1, 2});
  lab.let_pass("two nodes have quorum", 5s);
  last.now();
  lab.let_pass("their patience ends", kLost);
  expect_nobody_fenced(lab, before);
  // TCP has been waiting longer and longer between its attempts.
  keep_working(lab, lab.nodes(), 0, 300s);
}

LAB_CASE(
    FailoverWatch, MountLoopOfTheManualSucceedsEverywhere, OnTopology("stack-three-node"), Until(Ready::o2cb),
    UserMode(), Part("10"), Nightly(),
    Guards("mounts that fail before the watch has made the node a member do not keep it from becoming one")) {
  MemberWatch watch(lab.cluster(), lab.hub(), {});
  const std::string mount = "mount -t ocfs2 /dev/shared0 /mnt";
  watch.corosync().start(lab.nodes());
  // Node 1 waits for the other watches with an empty region, which a failed mount removes.
  watch.start_again(lab.node(1));
  watch.wait_watching(lab.node(1), 1);
  EXPECT_FALSE(lab.node(1).run(mount, 60s).ok());
  on_each(lab.nodes(), [&](Node& node) {
    if (node.number() > 1) watch.start_again(node);
    node.sh("until " + mount + "; do sleep 2; done", 60s);
  });
  lab.o2cb().wait_domain(lab.nodes(), {1, 2, 3}, Deadline::in(Watched::kRecovery));
}

}  // namespace failover_watch_stall_cases
}  // namespace o2lab
