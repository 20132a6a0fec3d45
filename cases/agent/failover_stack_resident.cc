// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which a node dies while an action of the resource agent waits for it. Pacemaker plans no fence
// until the action ends, so the agent's resident process has to request one.
#include <gtest/gtest.h>

#include "base/text/strings.h"
#include "caseapi/triggers.h"
#include "pacemaker_case.h"

namespace o2lab {
namespace failover_stack_resident_cases {

/// The nodes by their part in a case. The controller survives, because a new one would not wait for the
/// action.
struct Roles {
  explicit Roles(PacemakerStack& stack) : controller(std::stoi(stack.pacemaker().view().dc.substr(4))) {}
  int controller;
  int acting = controller % 3 + 1;
  int dying = acting % 3 + 1;
};

/// Expects that the victim of `death` is fenced once, long before the action times out, and recovered.
void expect_fenced_at_once(Lab& lab, const TriggeredFault& death, size_t since) {
  const int victim = death.wait(PacemakerStack::kTransitionTimeout);
  const TimePoint died = Clock::now();
  const Event fenced =
      lab.wait_event("the fence", since, Pacemaker::kNotifyTimeout, is_power_reply(victim, "ok"));
  lab.interval("death to confirmed fence", fenced.at - died,
               within(Corosync::detected_latest(3) + Pacemaker::kFenceTimeout));
  wait_replayed(lab, victim, since, PacemakerStack::kTransitionTimeout);
}

LAB_CASE(
    FailoverStack, DeathDuringAStopCostsNoOtherNode, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that dies during the stop of the volume on another is fenced at once, and that stop succeeds")) {
  PacemakerStack stack(lab);
  const Roles nodes(stack);
  const Writers writers(lab, nodes.dying, nodes.controller);
  const size_t before = lab.events().position();
  const TimePoint begun = Clock::now();
  const TriggeredFault death = lab.kill_at(
      before_message("BEGIN_EXIT_DOMAIN").from(nodes.acting).to(nodes.dying), NodeRole::receiver());
  stack.pacemaker().standby(lab.node(nodes.acting), true);
  expect_fenced_at_once(lab, death, before);
  stack.wait_members({nodes.controller});
  writers.survivor->wait_for(20, PacemakerStack::kMaxRecoveryTime);
  lab.interval("longest stall of the writer", writers.survivor->longest_stall(begun),
               within(Pacemaker::kNotifyTimeout));
  lab.check_appended(lab.node(nodes.controller), *writers.dying);
  EXPECT_EQ(stack.pacemaker().view().failures, std::vector<std::string>());
  EXPECT_EQ(lab.events().since(before, is_fence_request).size(), 1U);
  lab.wait_until("the resident process to end with the last volume", 60s, [&] {
    const std::string pids =
        lab.node(nodes.acting).run("grep -las 'o2member.r[e]sident' /proc/[0-9]*/cmdline").out;
    return PredicateResult{pids.empty(), pids};
  });
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, DeathDuringTheStartOfAServiceDoesNotBlockTheVolume, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "a dead node is fenced and recovered while Pacemaker waits for another resource that needs its lock")) {
  PacemakerStack stack(lab);
  const Roles nodes(stack);
  Node& acting = lab.node(nodes.acting);
  lab.node(nodes.dying).sh("echo synced >/mnt/file && sync /mnt/file");
  on_each(lab.nodes(), [](Node& node) {
    node.sh(stack_config::write_file_command("/usr/lib/ocf/resource.d/o2lab/reader", R"(#!/bin/sh
case $1 in
  meta-data) echo '<resource-agent name="reader"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
  start) cat /mnt/file >/run/reader.new && mv /run/reader.new /run/reader ;;
  stop) rm -f /run/reader ;;
  monitor) [ -e /run/reader ] || exit 7 ;;
esac)") + "chmod +x /usr/lib/ocf/resource.d/o2lab/reader");
  });
  const size_t before = lab.events().position();
  // The reader has to ask the dead node whether it masters a lock.
  const TriggeredFault death =
      lab.kill_at(before_message("MASTER_REQUEST").from(nodes.acting).to(nodes.dying), NodeRole::receiver());
  stack.pacemaker().add_resource(
      R"(<clone id="readers"><primitive id="reader" class="ocf" provider="o2lab" type="reader"><operations>)"
      R"(<op id="reader-start" name="start" interval="0" timeout="600s"/></operations></primitive></clone>)");
  expect_fenced_at_once(lab, death, before);
  stack.wait_members({nodes.controller, nodes.acting});
  stack.pacemaker().wait_started("reader", {nodes.controller, nodes.acting},
                                 PacemakerStack::kTransitionTimeout);
  EXPECT_EQ(acting.sh("cat /run/reader"), "synced\n");
  EXPECT_EQ(lab.events().since(before, is_fence_request).size(), 1U);
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, FencedAndBackWithoutPacemakerIsRecovered, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards("a fenced node is recovered although its corosync is back before any survivor has seen it down")) {
  PacemakerStack stack(lab);
  const Writers writers(lab, 3, 1);
  const size_t before = lab.events().position();
  stack.fence_unnoticed(3);
  lab.restart(lab.node(3));
  Corosync corosync(lab.cluster(), lab.hub());
  corosync.mark_as_started(lab.nodes({1, 2}));
  corosync.start({&lab.node(3)});
  lab.wait_until("Pacemaker to see node 3 in corosync", Pacemaker::kNotifyTimeout, [&] {
    const std::string line =
        lab.node(1).sh("crm_mon --one-shot --output-as=xml | grep '<node name=.node3.*online='");
    return PredicateResult{contains(line, R"( online="true")"), line};
  });
  ASSERT_EQ(membership_links_on(lab, lab.node(1)), format_membership_links({1, 2, 3}));
  stack.signal_residents("CONT");
  wait_replayed(lab, 3, before, Pacemaker::kNotifyTimeout);
  wait_for_membership_links(lab, {1, 2}, Pacemaker::kNotifyTimeout);
  lab.check_appended(lab.node(1), *writers.dying);
  EXPECT_EQ(lab.events().since(before, is_fence_request).size(), 1U);
}

}  // namespace failover_stack_resident_cases
}  // namespace o2lab
