// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which the resource agent must refuse an unsafe start, or must handle a volume that is busy or
// whose disk hangs.
#include <gtest/gtest.h>

#include "agent_case.h"
#include "sbd.h"

namespace o2lab {
namespace agent_stack_cases {

LAB_CASE(
    AgentStack, StartNeverMountsOverANodeThatIsOnNoList, Agents(2, Ready::o2cb),
    Guards(
        "a manual start, or a start whose node lists omit a node that has the volume mounted, fails and replays no journal")) {
  Agent first(lab, 1), second(lab, 2);
  first.expect(kDone, "start", notify_lists(" ", "node1", " "));
  const size_t before = lab.events().position();
  second.expect(kFailed, "start", {}, "called by hand");
  second.expect(kFailed, "start", notify_lists(" ", "node2", " "), "node1 may have the volume");
  second.expect_no_mount_or_heartbeat_region();
  EXPECT_TRUE(lab.events().since(before, line_of(0, "Begin replay journal")).empty());
  first.expect(kDone, "stop");
  second.expect(kDone, "start", notify_lists(" ", "node2", " "));
}

LAB_CASE(
    AgentStack, SecondResourceNeverMountsOverTheFirst, Agents(2, Ready::o2cb),
    Guards(
        "a start fails while another node has the volume mounted, even if Pacemaker reports the resource as stopped on that node")) {
  Agent first(lab, 1), second(lab, 2);
  first.expect(kDone, "start", notify_lists(" ", "node1", " "));
  second.fake_volume_stopped_on({1, 2});
  second.expect(kFailed, "start", notify_lists(" ", "node2", " "), "by a second resource");
  second.expect_no_mount_or_heartbeat_region();
}

LAB_CASE(AgentStack, SnapshotDoesNotTakeTheVolumesPlace, Agents(1, Ready::o2cb), Volumes(2),
         Guards("a start by UUID fails while a second disk has the volume's UUID")) {
  Agent agent(lab, 1);
  agent.node().sh(
      "dd if=/dev/shared0 of=/dev/shared1 bs=1M count=1 oflag=direct && mkdir -p /dev/disk/by-uuid && ln -s /dev/shared0 /dev/disk/by-uuid/volume");
  Settings settings = notify_lists(" ", "node1", " ");
  settings["device"] = "/dev/disk/by-uuid/volume";
  agent.expect(kFailed, "start", settings, "different disks with one UUID");
  agent.node().sh("dd if=/dev/zero of=/dev/shared1 bs=1M count=1 oflag=direct");
  agent.node().sh(o2cb_script::mkfs(lab.topology(), 1), 60s);
  agent.expect(kDone, "start", settings);
}

LAB_CASE(
    AgentStack, NodeWhoseSbdReadsAnotherSlotDoesNotStart, Agents(1, Ready::o2cb), Volumes(2),
    Guards(
        "a start fails if sbd is not running, or if sbd reads a different slot than the one that receives the node's fence messages")) {
  Agent agent(lab, 1);
  Sbd sbd(lab);
  agent.expect(kDone, "start", notify_lists(" ", "node1", " "));
  agent.expect(kDone, "stop");
  sbd.stop(agent.node());
  agent.expect(kInstalled, "start", notify_lists(" ", "node1", " "), "no sbd runs here");
  Sbd::start(agent.node(), "-n renamed");
  agent.expect(kArgs, "start", notify_lists(" ", "node1", " "), "SBD_OPTS=\"-n node1\"");
  agent.expect_no_mount_or_heartbeat_region();
  sbd.stop_all_and_reformat_disk();
}

LAB_CASE(
    AgentStack, VolumeAtAnotherPlaceIsNotReportedAsStopped, Agents(1, Ready::mounted),
    Guards(
        "a probe fails and reports the actual mount point when the volume is mounted on another directory")) {
  Agent(lab, 1).expect(kFailed, "monitor", {{"directory", "/run/moved"}}, "is mounted on /mnt");
}

LAB_CASE(
    AgentStack, ForceUnmountEndsAShellAndALoopDevice, Agents(1, Ready::mounted),
    Guards(
        "a stop reports the process and the loop device that keep the volume busy, and removes both if force_unmount is set")) {
  Agent agent(lab, 1);
  agent.adopt_existing_mount();
  // The process ignores SIGTERM, as an interactive shell does.
  agent.node().sh(
      "set -e; cd /mnt; truncate -s 1M image; losetup --find /mnt/image; trap '' TERM\n"
      "setsid sleep 3600 </dev/null >/dev/null 2>&1 &");
  agent.expect(kFailed, "stop", {{"CRM_meta_timeout", "3000"}}, "used by /dev/loop0, sleep (pid");
  agent.expect(kDone, "stop", {{"force_unmount", "true"}});
  agent.expect_no_mount_or_heartbeat_region();
}

LAB_CASE(AgentStack, MonitorFailsOnceTheDiskHasHungForTooLong, Agents(2, Ready::mounted),
         Guards("a recurring monitor reports a disk that hangs, and fails only after stall_timeout")) {
  Agent agent(lab, 2);
  agent.adopt_existing_mount();
  const Settings recurring = {{"CRM_meta_interval", "20000"}, {"stall_timeout", "20"}};
  {
    const Undo hung = lab.fault_disk(agent.node(), disk_hang());
    // Each monitor action of the resource agent waits 10 s for the hung disk before it reports the problem.
    agent.expect(kDone, "monitor", recurring, "does not answer");
    agent.expect(kFailed, "monitor", recurring, "has to be fenced");
  }
  agent.expect(kDone, "monitor", recurring);
}

/// Expects the stop action on node 2 to fail with `text` and to leave the volume mounted. Node 2 is then
/// fenced, and node 1 must recover all of its writes.
void expect_stop_fails_and_needs_fencing(Lab& lab, const std::string& text,
                                         const std::function<Undo()>& fault) {
  Agent agent(lab, 2);
  agent.adopt_existing_mount();
  const auto writer = lab.append(agent.node(), "/mnt/log2");
  writer->wait_for(10, 60s);
  writer->stop();
  lab.check_appended(lab.node(1), *writer);  // This read makes node 2 checkpoint its journal.
  const Undo held = fault();
  agent.expect(kFailed, "stop", {{"CRM_meta_timeout", "6000"}}, text + ": this node has to be fenced");
  EXPECT_TRUE(agent.mounted());
  const size_t before = lab.events().position();
  auto fence = lab.expect_fence(agent.node(), Cause::host_power, within(60s));
  lab.node(1).sh("fence_o2lab off node2", 60s);
  fence.wait();
  remove_links_of(lab, 2);
  wait_replayed(lab, 2, before, 30s);
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(
    AgentStack, StopFailsWhenTheDiskIsGone, Agents(2, Ready::mounted),
    Guards(
        "if the device disappears and a stop runs before the next monitor, the stop does not unmount a volume that another node also has mounted")) {
  expect_stop_fails_and_needs_fencing(lab, "is gone", [&] {
    remove_disk(lab, lab.node(2));
    return Undo(nullptr);
  });
}

LAB_CASE(
    AgentStack, StopFailsWhileTheDiskDoes, Agents(2, Ready::mounted),
    Guards(
        "a stop does not unmount a volume whose disk returns errors while another node has the volume mounted")) {
  expect_stop_fails_and_needs_fencing(lab, "does not answer",
                                      [&] { return lab.fault_disk(lab.node(2), disk_eio()); });
}

}  // namespace agent_stack_cases
}  // namespace o2lab
