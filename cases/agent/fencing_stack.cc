// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that test fence methods without a cluster manager: sbd with poison pills on a small dedicated disk
// (the second volume), and the fence agent of the lab's power switch.
#include <gtest/gtest.h>

#include "sbd.h"

namespace o2lab {
namespace fencing_stack_cases {

constexpr Duration kCommandTimeout = 30s;

LAB_CASE(FencingStack, PoisonPillResetsExactlyThatNode, OnTopology("stack-three-node"), Nodes(2), Volumes(2),
         Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
         Guards("an sbd poison pill resets its target within sbd's message timeout, and no other node")) {
  Sbd sbd(lab);
  auto fence = lab.expect_fence(lab.node(2), Cause::poison_pill, within(Sbd::kMessageWait));
  sbd.poison(lab.node(1), lab.node(2));
  EXPECT_FALSE(lab.node(2).running()) << "node 2 still runs after sbd's message timeout";
  fence.wait();
  sbd.stop_all_and_reformat_disk();
}

LAB_CASE(
    FencingStack, WatchdogEndsANodeWhoseSbdStandsStill, OnTopology("stack-three-node"), Nodes(2), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards("a node whose sbd process is stopped is reset by its watchdog in time, and no other node is")) {
  Sbd sbd(lab);
  auto fence = lab.expect_fence(lab.node(2), Cause::watchdog,
                                between(Sbd::kWatchdog / 2, Sbd::kWatchdog + kCommandTimeout));
  lab.signal(lab.node(2), "sbd", "STOP");
  const TimePoint stopped = Clock::now();
  lab.interval("sbd stopped to watchdog", fence.wait().at - stopped, within(Sbd::kMaxTimeToWatchdogReset));
  sbd.stop_all_and_reformat_disk();
}

LAB_CASE(
    FencingStack, NodeThatLosesItsSbdDiskEnds, OnTopology("stack-three-node"), Nodes(2), Volumes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards("a node that cannot read its sbd slot is reset within sbd's message timeout, and no other node")) {
  Sbd sbd(lab);
  // sbd reboots the node itself (SysRq) at about the same time as the watchdog.
  auto fence =
      lab.expect_fence(lab.node(2), Cause::watchdog, within(Sbd::kMessageWait)).or_by(Cause::guest_reboot);
  const Undo hung = lab.hang_disk(lab.node(2), 1);
  fence.wait();
  sbd.stop_all_and_reformat_disk();
}

LAB_CASE(
    FencingStack, RebootThatLeavesTheNodeOffHasFencedIt, OnTopology("stack-three-node"), Nodes(2),
    Until(Ready::o2cb), UserMode(), Part("10"), Nightly(),
    Guards(
        "the lab's fence agent reports success for a reboot once the node is off, even if it cannot be powered on again")) {
  HostPower& power = lab.cluster().host_power();
  power.set(HostPower::Supply::only_cuts);
  auto fence = lab.expect_fence(lab.node(2), Cause::host_power, within(kCommandTimeout));
  const CommandResult reboot = lab.node(1).run("fence_o2lab reboot node2", kCommandTimeout);
  EXPECT_EQ(reboot.exit_status, 0) << reboot.err;
  EXPECT_NE(reboot.err.find("node2 was switched off, and not on again"), std::string::npos) << reboot.err;
  fence.wait();
  EXPECT_FALSE(lab.node(2).running());
  EXPECT_EQ(lab.node(1).run("fence_o2lab on node2", kCommandTimeout).exit_status, 1);
  power.set(HostPower::Supply::works);
}

}  // namespace fencing_stack_cases
}  // namespace o2lab
