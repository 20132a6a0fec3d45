// SPDX-License-Identifier: GPL-2.0-or-later

#include "test/agent_fixture.h"

namespace o2member {
namespace {

using Notify = AgentTest;

TEST_F(Notify, PreStartLinksStartingNodes) {
  started_with({"node2"});
  set_notify_lists("node1 node2", "node3 node10", " ");
  EXPECT_EQ(calls_of(notify("pre", "start")), "link node10, link node3");
}

TEST_F(Notify, ComparesWholeNodeNames) {
  started_with({"node2", "node10"});
  manager.states = {{"node10", {NodeState::online}}};
  set_notify_lists("node1 node2 node10", " ", "node10");
  EXPECT_EQ(notify("post", "stop"), Ocf::success);
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
  set_notify_lists("node1 node2", "node10", " ");
  EXPECT_EQ(notify("pre", "start"), Ocf::success);
  EXPECT_EQ(host.members(), (Names{"node1", "node10", "node2"}));
  host.calls.clear();
  set_notify_lists("node1 node2 node10", " ", "node1");  // a stop of node1 must not match node10
  EXPECT_EQ(calls_of(notify("post", "stop")), "") << "the agent never unlinks its own node";
}

TEST_F(Notify, UnlinksAtPostStopAndNotAtPreStop) {
  started_with({"node2", "node3"});
  manager.states = {{"node2", {NodeState::online}}};
  set_notify_lists("node1 node2 node3", " ", "node2");
  EXPECT_EQ(calls_of(notify("pre", "stop")), "");
  EXPECT_EQ(calls_of(notify("post", "stop")), "unlink node2");
}

TEST_F(Notify, KeepsLostNodeThatReturnsWithVolumeMounted) {
  started_with({"node2", "node3"});
  manager.states = {{"node2", {NodeState::unclean, NodeState::online}}, {"node3", {NodeState::online}}};
  manager.running = {"node2"};
  set_notify_lists("node1 node2 node3", " ", "node2 node3");
  EXPECT_EQ(calls_of(notify("post", "stop"), Ocf::generic), "unlink node3");
  EXPECT_THAT(host.log_text(),
              HasSubstr("node2: Pacemaker does not confirm that the volume has stopped there"));
}

TEST_F(Notify, RestartingNodeIsUnlinkedAndLinkedAgain) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::online}}};
  set_notify_lists("node1 node2", "node2", "node2");
  EXPECT_EQ(notify("pre", "stop"), Ocf::success);
  EXPECT_EQ(calls_of(notify("post", "stop")), "unlink node2");
  EXPECT_EQ(notify("pre", "start"), Ocf::success);
  EXPECT_EQ(calls_of(notify("post", "start")), "unlink node2, link node2");
}

TEST_F(Notify, StopNotificationDoesNotLinkStartingNodes) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::online}}};
  set_notify_lists("node1 node2", "node3", "node2");
  EXPECT_EQ(notify("pre", "stop"), Ocf::success);
  EXPECT_EQ(calls_of(notify("post", "stop")), "unlink node2") << "starts come after stops";
}

TEST_F(Notify, UnlinksFencedNodeWithoutActiveList) {
  started_with({"node2", "node3"});
  environment.erase("OCF_RESKEY_CRM_meta_notify_active_uname");
  environment.erase("OCF_RESKEY_CRM_meta_notify_start_uname");
  set_meta("notify_stop_uname", "node3");
  manager.states = {{"node3", {NodeState::down}}};
  EXPECT_EQ(calls_of(notify("post", "stop")), "unlink node3") << "node2 must stay although it is on no list";
}

TEST_F(Notify, KeepsNodeThatIsMissingFromTheLists) {
  started_with({"node2", "node3"});
  manager.states = {{"node2", {NodeState::down}}, {"node3", {NodeState::down}}};
  set_notify_lists("node1", " ", " ");
  for (const std::string type : {"pre", "post"})
    for (const std::string operation : {"start", "stop"}) EXPECT_EQ(notify(type, operation), Ocf::success);
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(Notify, StartNotificationDoesNotUnlinkStoppingNodes) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::down}}};
  set_notify_lists("node1 node2", "node3", "node2");
  EXPECT_EQ(notify("pre", "start"), Ocf::success);
  EXPECT_EQ(notify("post", "start"), Ocf::success);
  EXPECT_EQ(host.members(), (Names{"node1", "node2", "node3"}));
}

TEST_F(Notify, KeepsUnfencedNodeOnTheStopList) {
  started_with({"node2", "node3"});
  manager.states = {{"node2", {NodeState::unclean}}, {"node3", {NodeState::online}}};
  set_notify_lists("node1 node2 node3", " ", "node2 node3");
  EXPECT_EQ(calls_of(notify("post", "stop"), Ocf::generic), "unlink node3");
  EXPECT_THAT(host.log_text(), HasSubstr("node2: it is not fenced"));
}

TEST_F(Notify, KeepsNodeWhosePacemakerStoppedWithVolumeMounted) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::detached}}};
  set_notify_lists("node1 node2", " ", "node2");
  EXPECT_EQ(calls_of(notify("post", "stop"), Ocf::generic), "");
  EXPECT_THAT(host.log_text(), HasSubstr("Pacemaker was stopped while the volume was still mounted"));
}

TEST_F(Notify, KeepsNodeInUnknownState) {
  started_with({"node2"});
  set_notify_lists("node1 node2", " ", "node2");
  EXPECT_EQ(calls_of(notify("post", "stop"), Ocf::generic), "");
}

TEST_F(Notify, WaitsForFencingConfirmation) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::unclean, NodeState::unknown, NodeState::down}}};
  set_notify_lists("node1 node2", " ", "node2");
  EXPECT_EQ(calls_of(notify("post", "stop")), "unlink node2");
}

TEST_F(Notify, UnconfirmedNodesDoNotDelayOtherUnlinks) {
  started_with({"node10", "node2", "node3"});
  manager.states = {
      {"node10", {NodeState::unclean}}, {"node2", {NodeState::unclean}}, {"node3", {NodeState::down}}};
  set_notify_lists("node1 node10 node2 node3", " ", "node10 node2 node3");
  std::string first;
  host.on_pause = [&] { first += first.empty() ? host.calls_text() : ""; };
  const auto begin = host.now();
  EXPECT_EQ(notify("post", "stop"), Ocf::generic);
  EXPECT_EQ(first, "unlink node3") << "node3 is unlinked at the first poll";
  EXPECT_LE(host.now() - begin, Milliseconds(31'000))
      << "half of the action's timeout, regardless of the number of nodes";
  EXPECT_THAT(host.log_text(), HasSubstr("node10: it is not fenced"));
  EXPECT_THAT(host.log_text(), HasSubstr("node2: it is not fenced"));
}

TEST_F(Notify, RelinksNodeThatRebootedWithoutFencingNotification) {
  started_with({"node2", "node3", "node10"});
  manager.rebooted = {"node2", "node3", "node10"};
  set_notify_lists("node1 node3", "node2 node3", " ");
  EXPECT_EQ(calls_of(notify("post", "start")), "") << "the node may have mounted by post-start";
  EXPECT_EQ(calls_of(notify("pre", "start")), "unlink node2, link node2")
      << "node3 is active, node10 does not start";
}

TEST_F(Notify, StopsWaitingAtHalfOfTheTimeout) {
  started_with({"node3"});
  host.add_process(77, "ocfs2rec-" + std::string(kUuid));
  set_notify_lists("node1 node3", "node2", " ");
  set_meta("notify_type", "pre");
  set_meta("notify_operation", "start");
  const auto begin = host.now();
  Agent agent(host, manager, environment, [&] { host.pause(Milliseconds(25'000)); });
  EXPECT_EQ(agent.run("notify"), Ocf::generic);
  EXPECT_LE(host.now() - begin, Milliseconds(31'000));
}

TEST_F(Notify, DoesNotLinkNodeDuringItsRecovery) {
  started_with({"node3"});
  const std::string state = "/sys/kernel/debug/ocfs2/" + std::string(kUuid) + "/fs_state";
  host.files[state] = "    Device => Id: 8,0\n  Recovery => Pid: 77  Nodes: 1 3\n";  // node2 is number 3
  set_notify_lists("node1 node3", "node2", " ");
  EXPECT_EQ(calls_of(notify("pre", "start"), Ocf::generic), "");
  EXPECT_THAT(host.log_text(), HasSubstr("still being recovered"));
  host.on_pause = [&] { host.files[state] = "  Recovery => Pid: -1  Nodes: None\n"; };
  EXPECT_EQ(calls_of(notify("pre", "start")), "link node2");
}

TEST_F(Notify, WithoutDebugfsWaitsForAnyRecoveryOfTheVolume) {
  started_with({"node3"});
  const std::string state = "/sys/kernel/debug/ocfs2/" + std::string(kUuid) + "/fs_state";
  set_notify_lists("node1 node3", "node2", " ");
  for (const bool closed : {false, true}) {
    if (closed) host.unreadable = {{state, EPERM}};
    host.add_process(77, "ocfs2rec-" + std::string(kUuid));
    host.on_pause = {};
    EXPECT_EQ(calls_of(notify("pre", "start"), Ocf::generic), "");
    host.add_process(77, "ocfs2rec-012345");  // truncated, as the kernel does when memory is low
    EXPECT_EQ(notify("pre", "start"), Ocf::generic);
    host.on_pause = [&] { host.add_process(77, "ocfs2rec-" + std::string(32, 'F')); };
    EXPECT_EQ(calls_of(notify("pre", "start")), "link node2");
    host.calls.clear();
    manager.states = {{"node2", {NodeState::down}}};
    set_notify_lists("node1 node3", " ", "node2");
    EXPECT_EQ(notify("post", "stop"), Ocf::success);
    host.calls.clear();
    set_notify_lists("node1 node3", "node2", " ");
  }
}

TEST_F(Notify, LinksNoNodeIfRecoveryStateIsUnavailable) {
  started_with({"node3"});
  host.files.erase("/proc/2/comm");  // as in a container
  set_notify_lists("node1 node3", "node2", " ");
  EXPECT_EQ(calls_of(notify("pre", "start"), Ocf::generic), "");
  EXPECT_THAT(host.log_text(), HasSubstr("mount debugfs"));
}

TEST_F(Notify, OneFailedLinkDoesNotBlockOthers) {
  started_with({});
  host.injected_errors = {{"link node10", EINVAL}};
  set_notify_lists("node1", "node10 node2 node4", " ");
  EXPECT_EQ(calls_of(notify("pre", "start"), Ocf::generic), "link node2");
  EXPECT_THAT(host.log_text(), HasSubstr("refuses to link node10"));
  EXPECT_THAT(host.log_text(), HasSubstr("node4 is not configured"));
}

TEST_F(Notify, DoesNothingIfThisNodeIsNotAMember) {
  set_notify_lists("node2", "node3", " ");
  EXPECT_EQ(calls_of(notify("pre", "start")), "");
  host.devices.clear();
  EXPECT_EQ(notify("pre", "start"), Ocf::success);
}

TEST_F(Notify, FailsIfUuidOfMountedVolumeIsUnknown) {
  started_with({"node2"});
  host.files.erase("/run/o2member/%-mnt.state");
  host.superblocks.clear();
  manager.states = {{"node2", {NodeState::down}}};
  set_notify_lists("node1 node2", " ", "node2");
  EXPECT_EQ(notify("post", "stop"), Ocf::generic) << "the unlink was not done, and success would hide that";
}

TEST_F(Notify, FailsIfLinksCannotBeRead) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::down}}};
  set_notify_lists("node1 node2", " ", "node2");
  host.unreadable = {{std::string(kRoot) + "/lab/heartbeat/" + kUuid, ENOMEM}};
  EXPECT_EQ(notify("post", "stop"), Ocf::generic) << "success would mean that the unlink is never retried";
  host.unreadable.clear();
  EXPECT_EQ(notify("post", "stop"), Ocf::success);
  EXPECT_EQ(host.members(), Names{"node1"});
}

TEST_F(Notify, IdentifiesMembersByLinkTarget) {
  started_with({});
  ASSERT_EQ(host.make_link(std::string(kRoot) + "/lab/node/node2",
                           std::string(kRoot) + "/lab/heartbeat/" + kUuid + "/x"),
            0);
  host.calls.clear();
  set_notify_lists("node1 node2", " ", " ");
  EXPECT_EQ(calls_of(notify("post", "start")), "");
  manager.states = {{"node2", {NodeState::down}}};
  set_notify_lists("node1 node2", " ", "node2");
  EXPECT_EQ(notify("post", "stop"), Ocf::success);
  EXPECT_EQ(host.members(), Names{"node1"});
}

}  // namespace
}  // namespace o2member
