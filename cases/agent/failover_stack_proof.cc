// SPDX-License-Identifier: GPL-2.0-or-later
// Cases with Pacemaker in which the resource agent must not mount a volume that a running node outside the
// cluster still uses, and cases with faults that corosync cannot detect.
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "pacemaker_case.h"

namespace o2lab {
namespace failover_stack_proof_cases {

/// The default of the resource agent's parameter stall_timeout, and the interval at which Pacemaker runs the
/// agent's monitor action.
constexpr Duration kStallTimeout = 120s;
constexpr Duration kMonitorInterval = 30s;

/// A cluster in which only node 3 has the volume mounted and writes to it. Nodes 1 and 2 are in standby.
class SingleMountCluster {
 public:
  explicit SingleMountCluster(Lab& lab)
      : stack(lab), lab_(lab), writer_(lab.append(lab.node(3), "/mnt/log3")) {
    lab.step("put nodes 1 and 2 into standby");
    for (Node* node : lab.nodes({1, 2})) stack.pacemaker().standby(*node, true);
    stack.wait_members({3});
    writer_->wait_for(5, 120s);
  }

  void wait_offline() {
    stack.pacemaker().wait_view(
        "node 3 to be offline and clean", PacemakerStack::kTransitionTimeout, [](const PacemakerView& view) {
          const auto node = view.nodes.find(3);
          return PredicateResult{node != view.nodes.end() && !node->second.online && !node->second.unclean,
                                 "it is not"};
        });
  }

  /// Takes node 1 out of standby. The resource agent's start action on node 1 must fail with `reason`, while
  /// node 3 keeps writing.
  void expect_start_refused(const std::string& reason) {
    lab_.step("take node 1 out of standby");
    stack.pacemaker().standby(lab_.node(1), false);
    std::string failures;
    stack.pacemaker().wait_view(
        "the start on node 1 to end", PacemakerStack::kTransitionTimeout, [&](const PacemakerView& view) {
          failures = fmt::format("{}", fmt::join(view.failures, "; "));
          return PredicateResult{!failures.empty() || PacemakerStack::mounted_on(lab_.node(1)), "it has not"};
        });
    ASSERT_FALSE(PacemakerStack::mounted_on(lab_.node(1))) << "node 1 has mounted over node 3";
    EXPECT_NE(failures.find("node3 may have the volume: " + reason), std::string::npos) << failures;
    writer_->wait_for(5, 120s);
  }

  /// Runs `command`, which must cause node 3 to be fenced. Node 1 must then mount the volume and read
  /// everything that node 3 wrote.
  void expect_start_after(const std::string& command) {
    lab_.step(command);
    auto fence = lab_.expect_fence(lab_.node(3), Cause::host_power, within(Pacemaker::fenced_latest(3)));
    lab_.node(1).sh(command, Pacemaker::kNotifyTimeout);
    fence.wait();
    stack.pacemaker().cleanup_resource(lab_.node(1), PacemakerStack::kVolume);
    stack.wait_members({1});
    lab_.check_appended(lab_.node(1), *writer_);
    stack.enter_maintenance_mode();
  }

  PacemakerStack stack;

 private:
  Lab& lab_;
  const std::unique_ptr<Appender> writer_;
};

LAB_CASE(
    FailoverStack, RefreshInMaintenanceProvesNoEnd, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "neither Pacemaker nor crm_resource --force-start mounts the volume until its last user is fenced, even if that node is in maintenance and crm_resource --refresh has deleted its history")) {
  SingleMountCluster cluster(lab);
  lab.step("put node 3 into maintenance, stop its Pacemaker, and delete its history");
  lab.node(1).sh("crm_attribute --node node3 --name maintenance --update true", Pacemaker::kNotifyTimeout);
  cluster.stack.pacemaker().stop(lab.node(3));
  cluster.wait_offline();
  lab.node(1).sh("crm_resource --refresh --resource volume --node node3", Pacemaker::kNotifyTimeout);
  ASSERT_NO_FATAL_FAILURE(cluster.expect_start_refused("its Pacemaker was stopped"));
  const CommandResult forced =
      lab.node(2).run("crm_resource --resource volume --force-start 2>&1", Pacemaker::kNotifyTimeout);
  EXPECT_NE(forced.out.find("called by hand"), std::string::npos) << forced.out;
  cluster.expect_start_after("stonith_admin --fence node3");
}

LAB_CASE(
    FailoverStack, WithoutFencingNoStartMountsOverALostNode, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "with the no-quorum-policy that o2member check recommends, an isolated node keeps the volume mounted, and no other node mounts it while stonith-enabled is false")) {
  SingleMountCluster cluster(lab);
  const std::string output = lab.node(3).run("o2member check --nodes own", Pacemaker::kNotifyTimeout).out;
  EXPECT_NE(output.find("no-quorum-policy --update freeze"), std::string::npos) << output;
  cluster.stack.pacemaker().set_property("no-quorum-policy", "freeze");
  cluster.stack.pacemaker().set_property("stonith-enabled", "false");
  lab.wait_until("node 3 to know of it", PacemakerStack::kTransitionTimeout, [&] {
    const std::string value =
        lab.node(3).sh("crm_attribute --name stonith-enabled --query --quiet", Pacemaker::kNotifyTimeout);
    return PredicateResult{value.starts_with("false"), value};
  });
  const Undo cut = lab.cut({3}, {1, 2});
  cluster.wait_offline();
  ASSERT_NO_FATAL_FAILURE(cluster.expect_start_refused("it is not fenced"));
  cluster.expect_start_after("crm_attribute --name stonith-enabled --update true");
}

LAB_CASE(
    FailoverStack, SwitchThatIsOffForTwoMinutesResetsNobody, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "with the settings that o2member check recommends, all nodes survive a network outage of two minutes with open files, and then continue to write")) {
  PacemakerStack stack(lab);
  if (lab.node(1)
          .run("o2member check --nodes own", Pacemaker::kNotifyTimeout)
          .out.find("no-quorum-policy --update freeze") != std::string::npos)
    stack.pacemaker().set_property("no-quorum-policy", "freeze");
  const auto writers = write_on_each(lab, 5);
  const size_t before = lab.events().position();
  {
    const Undo off = lab.cut({1, 2, 3}, {1, 2, 3});
    lab.let_pass("the network is down", 120s);
  }
  stack.pacemaker().wait_online({1, 2, 3}, Pacemaker::kAllOnlineTimeout);
  // TCP has backed off during the outage, so the next retransmission can take long.
  expect_writable(lab, lab.nodes(), 0, PacemakerStack::kTransitionTimeout);
  stack.wait_members({1, 2, 3});
  for (const auto& [node, writer] : writers) writer->stop();
  expect_nobody_fenced(lab, before);
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, NodeThatCannotStartKeepsTheVolumeOffNoOther, OnTopology("stack-three-node"),
    Until(Ready::pacemaker), UserMode(), Part("10"), Nightly(),
    Guards(
        "when all nodes start together and one cannot read the disk, the others mount at their first try")) {
  PacemakerCase stack(lab);
  const Undo failing = lab.fault_disk(lab.node(3), disk_eio());
  stack.pacemaker().add_resource(stack_config::membership_clone(lab.topology(), PacemakerStack::kVolume));
  stack.pacemaker().wait_view(
      "the starts to end", PacemakerStack::kTransitionTimeout, [](const PacemakerView& view) {
        const auto started = view.started.find(PacemakerStack::kVolume);
        return PredicateResult{
            view.failures.size() > 1 || (started != view.started.end() && started->second == NodeSet{1, 2}),
            fmt::format("{} have failed", view.failures.size())};
      });
  for (const std::string& failure : stack.pacemaker().view().failures)
    ASSERT_TRUE(failure.starts_with("node3 volume_start")) << failure;
  wait_for_membership_links(lab, {1, 2}, PacemakerStack::kTransitionTimeout);
  expect_writable(lab, lab.nodes({1, 2}));
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, FencedInMaintenanceAndBackInStandbyIsRecovered, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node that was fenced while no monitor action ran, and that rejoins without mounting the volume, is recovered after the next monitor action")) {
  PacemakerStack stack(lab);
  const Writers writers(lab, 3, 1);
  // crm_standby keeps node 3 in standby across a reboot, whereas Pacemaker::standby() lasts only until the
  // node reboots.
  stack.enter_maintenance_mode();
  lab.node(1).sh("crm_standby --node node3 --update on", Pacemaker::kNotifyTimeout);
  const size_t before = lab.events().position();
  stack.fence_unnoticed(3);
  stack.bring_back(3);
  ASSERT_EQ(membership_links_on(lab, lab.node(1)), format_membership_links({1, 2, 3}))
      << "nobody was to notice so far";
  // The resident processes stay stopped, so only the monitor can remove the link.
  lab.step("end the maintenance");
  stack.pacemaker().set_property("maintenance-mode", "false");
  wait_replayed(lab, 3, before, 2 * kMonitorInterval + Pacemaker::kNotifyTimeout);
  stack.wait_members({1, 2});
  lab.check_appended(lab.node(1), *writers.dying);
  stack.enter_maintenance_mode();
}

/// Expects Pacemaker to fence node 3 within `window` after the fault, and to log `reason`.
void expect_fenced_with_reason(Lab& lab, const std::string& reason, Window window,
                               const std::function<Undo(const Writers&)>& fault) {
  PacemakerStack stack(lab);
  const Writers writers(lab, 3, 1);
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(lab.node(3), Cause::host_power, window);
  const Undo held = fault(writers);
  stack.expect_recovered(3, before, fence.wait().at, writers);
  EXPECT_TRUE(lab.node(1).run(fmt::format("grep -q '{}' /var/log/pacemaker/pacemaker.log", reason)).ok())
      << reason;
  stack.enter_maintenance_mode();
}

LAB_CASE(
    FailoverStack, NodeWhoseDiskIsGoneIsFenced, OnTopology("stack-three-node"), Until(Ready::managed),
    UserMode(), Part("10"), Nightly(),
    Guards(
        "a node whose kernel has removed the volume's disk is fenced after the next monitor, and recovered")) {
  expect_fenced_with_reason(lab, "is gone: this node has to be fenced",
                            within(kMonitorInterval + Pacemaker::fenced_latest(3)),
                            [&](const Writers& writers) {
                              writers.dying->stop();
                              // Reading the file on node 2 takes its cluster lock, which forces node 3 to
                              // checkpoint its journal.
                              lab.check_appended(lab.node(2), *writers.dying);
                              remove_disk(lab, lab.node(3));
                              return Undo(nullptr);
                            });
}

LAB_CASE(
    FailoverStack, NodeWhoseConnectionsStayClosedIsFenced, OnTopology("stack-three-node"),
    Until(Ready::managed), UserMode(), Part("10"), Nightly(),
    Guards(
        "a node whose OCFS2 connections are reset and refused while corosync still communicates is fenced after the stall timeout, and recovered")) {
  expect_fenced_with_reason(
      lab, "node1, node2 is broken",
      between(kStallTimeout, kStallTimeout + 2 * kMonitorInterval + Pacemaker::fenced_latest(3)),
      [&](const Writers&) {
        return lab.degrade_both_ways({3}, {1, 2}, {.reset = true});
      });
}

}  // namespace failover_stack_proof_cases
}  // namespace o2lab
