// SPDX-License-Identifier: GPL-2.0-or-later
// Failover cases with corosync and Pacemaker. A clone of ocf:o2lab:o2member manages one volume in user mode,
// and the lab's power switch is the fence device. The audit fence_before_down checks that a node is first
// fenced, then declared down, and only then has its journal replayed.
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "judge/fence_order_audit.h"
#include "pacemaker_case.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace failover_stack_cases {

/// Expects a node that is running but unreachable to be powered off before the other nodes recover it.
void expect_live_node_fenced(Lab& lab, int victim, int survivor, const std::function<Undo()>& fault) {
  PacemakerStack stack(lab);
  const Writers writers(lab, victim, survivor);
  const size_t before = lab.events().position();
  auto fence =
      lab.expect_fence(lab.node(victim), Cause::host_power,
                       between(Corosync::kTokenTimeout / 2, Pacemaker::fenced_latest(lab.cluster().size())));
  const TimePoint begun = Clock::now();
  const Undo held = fault();
  fence.wait();
  stack.expect_recovered(victim, before, begun, writers);
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, KilledIsFencedThenUnlinkedThenReplayed, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "when a node dies, Pacemaker fences it, then its links are removed, then its journal is replayed, and it can rejoin")) {
  PacemakerStack stack(lab);
  FailoverLock lock(lab, 3, 2);
  const Writers writers(lab, 3, 1);
  const size_t before = lab.events().position();
  const TimePoint killed = lab.kill(lab.node(3));
  lock.expect_granted(
      killed, within(Pacemaker::unlinked_latest(lab.topology().nodes) + PacemakerStack::kMaxRecoveryTime));
  stack.expect_recovered(3, before, killed, writers);
  stack.bring_back(3);
  stack.wait_members({1, 2, 3});
  writers.survivor->stop();
  lab.check_appended(lab.node(3), *writers.survivor);
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, RebootedByItsFenceIsRecoveredBeforeItJoins, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that Pacemaker fences by a reboot has its journal replayed before it rejoins, and no acknowledged write is lost")) {
  PacemakerStack stack(lab);
  stack.pacemaker().set_property("stonith-action", "reboot");
  const Writers writers(lab, 3, 1);
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  const Event fenced =
      lab.wait_event("the switch to reboot node 3", before, Pacemaker::fenced_latest(lab.cluster().size()),
                     is_power_reply(3, "ok"));
  EXPECT_EQ(fenced.fields.value("action", ""), "reboot");
  EXPECT_TRUE(lab.node(3).running());
  wait_replayed(lab, 3, before, PacemakerStack::kTransitionTimeout);
  stack.wait_members({1, 2});
  writers.survivor->wait_for(20, PacemakerStack::kMaxRecoveryTime);
  for (Node* node : lab.nodes({1, 2})) lab.check_appended(*node, *writers.dying);
  stack.configure_rebooted(3);
  stack.wait_members({1, 2, 3});
  writers.survivor->stop();
  lab.check_appended(lab.node(3), *writers.survivor);
  stack.enter_maintenance_mode();
}

LAB_CASE(FailoverStack, HungIsFencedByTheHost, OnTopology("stack-three-node"), Until(Ready::managed),
         UserMode(), Part("10"), Nightly(),
         Guards("a frozen node is declared dead and recovered only after Pacemaker has fenced it")) {
  expect_live_node_fenced(lab, 2, 1, [&] { return lab.pause(lab.node(2)); });
}

LAB_CASE(
    FailoverStack, FencingThatFailsRemovesNoLink, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "while fencing of a dead node fails, its links and locks stay in place, and it is recovered once fencing succeeds")) {
  PacemakerStack stack(lab);
  expect_recovery_waits_for_fencing(
      lab, HostPower::Supply::refuses,
      [&](size_t since) { wait_three_failed_fences(lab, since, PacemakerStack::kTransitionTimeout); },
      [&](size_t since, TimePoint fencing_enabled_at, const Writers& writers) {
        stack.expect_recovered(3, since, fencing_enabled_at, writers);
      });
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, FencingThatComesLateRemovesNoLink, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "while fencing of a dead node is in progress, its links and locks stay in place, and it is recovered afterwards")) {
  PacemakerStack stack(lab);
  expect_recovery_waits_for_fencing(
      lab, HostPower::Supply::holds,
      [&](size_t since) {
        lab.wait_event("a request to fence node 3", since, Pacemaker::fenced_latest(lab.cluster().size()),
                       is_fence_request);
      },
      [&](size_t since, TimePoint fencing_enabled_at, const Writers& writers) {
        stack.expect_recovered(3, since, fencing_enabled_at, writers);
      });
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, NodeWithoutCorosyncIsFenced, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "a node whose corosync dies is fenced before the others remove its links and replay its journal")) {
  expect_live_node_fenced(lab, 3, 1, [&] {
    lab.signal(lab.node(3), "corosync", "KILL");
    return Undo(nullptr);
  });
}

LAB_CASE(
    FailoverStack, VolumeInUseAtItsStopIsFencedFor, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that cannot stop the volume because a file is open stays a member until Pacemaker has fenced it")) {
  PacemakerStack stack(lab);
  const Writers writers(lab, 3, 1);
  const size_t before = lab.events().position();
  // The resource agent gives up after two thirds of the timeout of its Pacemaker action.
  auto fence =
      lab.expect_fence(lab.node(3), Cause::host_power,
                       between(Pacemaker::kNotifyTimeout / 2,
                               Pacemaker::kNotifyTimeout + Pacemaker::fenced_latest(lab.cluster().size())));
  stack.pacemaker().standby(lab.node(3), true);
  const Death death = fence.wait();
  stack.expect_recovered(3, before, death.at, writers);
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, TwoClonesAreBothRecovered, OnTopology("stack-three-node"), Volumes(2),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that dies with two volumes mounted is fenced once, and both volumes are recovered without losing an acknowledged write")) {
  constexpr const char* kSecond = "second";
  PacemakerStack stack(lab);
  stack.pacemaker().add_resource(stack_config::membership_clone(lab.topology(), kSecond, 1));
  const auto wait_second_volume_members = [&](const NodeSet& members) {
    lab.o2cb().wait_domain(lab.nodes(members), members, Deadline::in(PacemakerStack::kTransitionTimeout), 1);
    stack.pacemaker().wait_started(kSecond, members, PacemakerStack::kTransitionTimeout);
    wait_for_membership_links(lab, members, PacemakerStack::kTransitionTimeout, 1);
  };
  wait_second_volume_members({1, 2, 3});
  const Writers writers(lab, 3, 1);
  const auto dying = lab.append(lab.node(3), "/mnt1/log3");
  dying->wait_for(30, 120s);
  const size_t before = lab.events().position();
  const TimePoint killed = lab.kill(lab.node(3));
  stack.expect_recovered(3, before, killed, writers);
  wait_for_replay_on_both_volumes(lab, 3, before, PacemakerStack::kTransitionTimeout);
  wait_second_volume_members({1, 2});
  for (Node* node : lab.survivors()) lab.check_appended(*node, *dying);
  EXPECT_EQ(lab.events().since(before, is_power_reply(3, "ok")).size(), 1U);
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, SplitIsDecidedByFencing, OnTopology("stack-three-node"), Until(Ready::managed), UserMode(),
    Part("10"), Nightly(),
    Guards(
        "a node that is cut off from both others is fenced by them before they recover it, and does not fence them")) {
  expect_live_node_fenced(lab, 1, 2, [&] { return lab.cut({1}, {2, 3}); });
}

/// Runs the monitor action of the resource agent on `node`, with the environment that Pacemaker sets for the
/// cloned volume resource.
void run_monitor_action(Lab& lab, Node& node) {
  node.sh(
      fmt::format(
          "OCF_RESKEY_device={} OCF_RESKEY_directory={} OCF_RESKEY_fstype=ocfs2 OCF_RESKEY_cluster={} OCF_RESKEY_CRM_meta_interval=30000 /usr/lib/ocf/resource.d/o2lab/o2member monitor",
          o2cb_script::device(0), o2cb_script::mount_point(0), lab.topology().cluster),
      Pacemaker::kNotifyTimeout);
}

LAB_CASE(
    FailoverStack, OfTwoThatFenceEachOtherTheDelayedOneDies, OnTopology("stack-three-node"), Nodes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "when two nodes try to fence each other, the one whose request is delayed is fenced, and no link is removed before that")) {
  PacemakerStack stack(
      lab, stack_config::power_switch(2, fmt::format("node1:{}s;node2:0s", kLosingFenceRequestDelay / 1s)));
  run_two_node_fence_race(
      lab,
      [&](size_t) {
        lab.wait_until("the fence request of node 2 to be delayed", PacemakerStack::kTransitionTimeout, [&] {
          const bool is_delayed =
              lab.node(2)
                  .run("grep -q \"Delaying 'off' action targeting node1\" /var/log/pacemaker/pacemaker.log")
                  .ok();
          return PredicateResult{is_delayed, "its log does not show a delay"};
        });
        lab.step("run the monitor action before node 2 is fenced");
        run_monitor_action(lab, lab.node(1));
      },
      {PacemakerStack::kTransitionTimeout, Pacemaker::kFenceTimeout},
      [&](size_t since, TimePoint fencing_enabled_at, const Writers& writers) {
        stack.expect_recovered(2, since, fencing_enabled_at, writers);
      });
  stack.enter_maintenance_mode();
}

/// Installs a wrapper for mount.ocfs2 on `node` that kills the agent as soon as the kernel has begun the next
/// mount. The mount continues without the agent.
void kill_agent_during_mount(Lab& lab, Node& node) {
  constexpr const char* kHelper = "/usr/sbin/mount.ocfs2";
  const std::string region =
      fmt::format("{}/heartbeat/{}", o2cb_script::cluster_dir(lab.topology()), lab.o2cb().uuid());
  node.sh(
      fmt::format("mv {0} {0}.real && cat > {0} <<'END' && chmod 0755 {0}\n"
                  "#!/bin/sh\n"
                  "mv {0}.real {0}\n"
                  "{0} \"$@\" &\n"
                  "while kill -0 $! && ! rmdir {1} 2>&1 | grep -q busy; do :; done 2>/dev/null\n"
                  "kill -9 $(pidof o2member) && echo 'o2lab: the agent is killed' > /dev/kmsg\n"
                  "wait $!\n"
                  "END",
                  kHelper, region));
}

LAB_CASE(
    FailoverStack, AgentKilledAtItsMountLeavesNothingBehind, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "when the agent is killed during a mount, Pacemaker's stop undoes that mount without fencing, and the node can rejoin")) {
  PacemakerStack stack(lab);
  Node& third = lab.node(3);
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 120s);
  stack.pacemaker().standby(third, true);
  stack.wait_members({1, 2});
  kill_agent_during_mount(lab, third);
  const size_t before = lab.events().position();
  lab.step("node 3 leaves standby, and its agent is killed");
  {
    // Delaying the o2dlm messages keeps the mount in progress until the stop action runs.
    const Undo slow =
        lab.degrade_both_ways({3}, {1, 2}, {.delay = 500ms, .match = LinkPolicy::Match::tcp_port});
    stack.pacemaker().standby(third, false);
    lab.wait_event("the agent to be killed", before, PacemakerStack::kTransitionTimeout,
                   line_of(3, "the agent is killed"));
    lab.wait_event("the late mount", before, PacemakerStack::kTransitionTimeout,
                   line_of(3, "ocfs2: Mounting device"));
  }
  stack.pacemaker().wait_view(
      "the start on node 3 to fail", PacemakerStack::kTransitionTimeout, [](const PacemakerView& view) {
        const bool failed =
            std::any_of(view.failures.begin(), view.failures.end(),
                        [](const std::string& one) { return one.starts_with("node3 volume_start"); });
        return PredicateResult{failed, fmt::format("{}", fmt::join(view.failures, "; "))};
      });
  stack.wait_members({1, 2});
  lab.wait_until("node 3 to have no mount and no region", PacemakerStack::kTransitionTimeout, [&] {
    const std::string region = lab.region(third, lab.o2cb().uuid()).remove();
    const bool mounted = PacemakerStack::mounted_on(third);
    return PredicateResult{region == "ENOENT" && !mounted,
                           fmt::format("region: {}, mounted: {}", region, mounted)};
  });
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(1)), (NodeSet{1, 2}));
  lab.step("clear the failure of node 3");
  stack.pacemaker().cleanup_resource(third, PacemakerStack::kVolume);
  stack.wait_members({1, 2, 3});
  writer->wait_for(5, 120s);
  writer->stop();
  lab.check_appended(third, *writer);
  expect_nobody_fenced(lab, before);
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, OneOfFiveIsRecoveredAndOneIsSentAway, OnTopology("stack-five-node"), Nodes(5),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "on five nodes, one that dies is recovered, one put into standby leaves without a recovery, and both can rejoin")) {
  PacemakerStack stack(lab);
  const Writers writers(lab, 5, 1);
  const size_t before = lab.events().position();
  const TimePoint killed = lab.kill(lab.node(5));
  stack.expect_recovered(5, before, killed, writers);
  const size_t recovered = lab.events().position();
  lab.step("put node 4 into standby");
  stack.pacemaker().standby(lab.node(4), true);
  stack.wait_members({1, 2, 3});
  lab.step("take node 4 out of standby");
  stack.pacemaker().standby(lab.node(4), false);
  stack.wait_members({1, 2, 3, 4});
  EXPECT_TRUE(lab.events().since(recovered, line_of(0, "Begin replay journal")).empty());
  stack.bring_back(5);
  stack.wait_members({1, 2, 3, 4, 5});
  writers.survivor->stop();
  lab.check_appended(lab.node(5), *writers.survivor);
  stack.enter_maintenance_mode();
}

LAB_CASE(FailoverStack, DownWithoutAFenceIsFound, OnTopology("stack-three-node"), UserMode(), Part("10"),
         Nightly(),
         Guards("the audit reports a dead node whose links are removed before its fence is confirmed")) {
  lab.expect_audit(kFenceBeforeDown, "and nobody had confirmed its fence");
  const auto dying = lab.append(lab.node(3), "/mnt/log3");
  dying->wait_for(10, 120s);
  const size_t before = lab.events().position();
  lab.kill(lab.node(3));
  remove_links_of(lab, 3);
  wait_replayed(lab, 3, before, PacemakerStack::kMaxRecoveryTime);
  lab.o2cb().wait_domain(lab.nodes({1, 2}), {1, 2}, Deadline::in(PacemakerStack::kMaxRecoveryTime));
  for (Node* node : lab.survivors()) lab.check_appended(*node, *dying);
}

LAB_CASE(
    FailoverStack, StandbyAndStopLeaveInOrder, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that is put into standby, or whose Pacemaker is stopped, leaves without fencing or journal replay and can rejoin")) {
  PacemakerStack stack(lab);
  const auto writer = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 120s);
  const size_t before = lab.events().position();
  lab.step("put node 2 into standby");
  stack.pacemaker().standby(lab.node(2), true);
  stack.wait_members({1, 3});
  EXPECT_EQ(lab.o2cb().domain_nodes(lab.node(2)), NodeSet{});
  EXPECT_EQ(lab.region(lab.node(2), lab.o2cb().uuid()).remove(), "ENOENT");
  lab.step("take node 2 out of standby");
  stack.pacemaker().standby(lab.node(2), false);
  stack.wait_members({1, 2, 3});
  lab.step("stop Pacemaker on node 3");
  stack.pacemaker().stop(lab.node(3));
  stack.wait_members({1, 2});
  EXPECT_EQ(lab.region(lab.node(3), lab.o2cb().uuid()).remove(), "ENOENT");
  lab.step("start Pacemaker on node 3");
  stack.pacemaker().start({&lab.node(3)});
  stack.wait_members({1, 2, 3});
  writer->wait_for(5, 120s);
  writer->stop();
  for (Node* node : lab.nodes()) lab.check_appended(*node, *writer);
  const auto unexpected = lab.events().since(before, [](const Event& event) {
    return is_fence_request(event) || line_of(0, "Begin replay journal")(event);
  });
  EXPECT_TRUE(unexpected.empty()) << unexpected.size() << " fences or replays, the first of node "
                                  << unexpected.front().node;
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, DetachedWithTheVolumeMountedStaysAMember, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node in maintenance mode whose Pacemaker is stopped keeps its mount and its links, and is neither fenced nor recovered")) {
  PacemakerStack stack(lab);
  Node& third = lab.node(3);
  const auto writer = lab.append(third, "/mnt/log3");
  writer->wait_for(5, 120s);
  const size_t before = lab.events().position();
  const auto maintenance = [&](const std::string& change) {
    lab.node(1).sh("crm_attribute --node node3 --name maintenance " + change, Pacemaker::kNotifyTimeout);
  };
  lab.step("put node 3 into maintenance and stop its Pacemaker");
  maintenance("--update true");
  stack.pacemaker().stop(third);
  stack.pacemaker().wait_view(
      "node 3 to be offline and clean", PacemakerStack::kTransitionTimeout, [](const PacemakerView& view) {
        const auto node = view.nodes.find(3);
        return PredicateResult{node != view.nodes.end() && !node->second.online && !node->second.unclean,
                               "it is not"};
      });
  lab.step("run monitor on nodes 1 and 2");
  for (Node* node : lab.nodes({1, 2})) run_monitor_action(lab, *node);
  wait_for_membership_links(lab, {1, 2, 3}, 10s);
  writer->wait_for(5, 120s);
  lab.step("start Pacemaker on node 3 again");
  stack.pacemaker().start({&third});
  stack.pacemaker().wait_online({1, 2, 3}, Pacemaker::kAllOnlineTimeout);
  maintenance("--delete");
  stack.wait_members({1, 2, 3});
  writer->stop();
  for (Node* node : lab.nodes()) lab.check_appended(*node, *writer);
  const auto unexpected = lab.events().since(before, [](const Event& event) {
    return is_fence_request(event) || line_of(0, "Begin replay journal")(event);
  });
  EXPECT_TRUE(unexpected.empty()) << unexpected.size() << " fences or replays, the first of node "
                                  << unexpected.front().node;
  stack.enter_maintenance_mode();
}

}  // namespace failover_stack_cases
}  // namespace o2lab
