// SPDX-License-Identifier: GPL-2.0-or-later

#include "test/agent_fixture.h"

namespace o2member {
namespace {

using Start = AgentTest;

TEST_F(Start, LinksPeersThenItselfThenMounts) {
  set_notify_lists("node3 node2", "node1", " ");
  EXPECT_EQ(calls_of(run("start")),
            std::string("mkdir ") + kUuid + ", link node2, link node3, link node1, mount");
}

TEST_F(Start, LinksStartingPeersButNotStoppingPeers) {
  set_notify_lists("node2 node3", "node1 node10", "node3");
  EXPECT_EQ(run("start"), Ocf::success);
  EXPECT_EQ(host.members(), (Names{"node1", "node10", "node2"}));
}

TEST_F(Start, WithoutPeersLinksOnlyTheLocalNode) {
  EXPECT_EQ(run("start"), Ocf::success);
  EXPECT_EQ(host.members(), Names{"node1"});
  EXPECT_TRUE(host.mounted("/mnt"));
}

TEST_F(Start, TriggersUdevIfTheDeviceLinkIsMissing) {
  const std::string device = "/dev/disk/by-uuid/01234567-89ab-cdef-0123-456789abcdef";
  environment["OCF_RESKEY_device"] = device;
  set_notify_lists("node2", "node1", " ");
  EXPECT_EQ(run("start"), Ocf::installed) << "udev knows no such disk";
  host.on_run = [&](const Argv& argv) -> std::optional<CommandResult> {
    if (argv[0] != "udevadm") return std::nullopt;
    host.add_disk(device, host.devices["/dev/shared0"]);
    return CommandResult{0, ""};
  };
  EXPECT_EQ(run("start"), Ocf::success) << host.log_text();
  EXPECT_TRUE(host.mounted("/mnt"));
}

TEST_F(Start, DoesNothingIfAlreadyMounted) {
  started_with({"node2"});
  EXPECT_EQ(calls_of(run("start")), "");
}

TEST_F(Start, DoesNotMountAfterALinkThatFailed) {
  for (const std::string node : {"node2", "node1"}) {
    host.injected_errors = {{"link " + node, EINVAL}};
    host.calls.clear();
    set_notify_lists("node2 node3", "node1", " ");
    EXPECT_EQ(run("start"), Ocf::generic);
    EXPECT_THAT(host.calls_text(), Not(HasSubstr("mount"))) << node;
    EXPECT_THAT(host.log_text(), HasSubstr("link " + node));
    EXPECT_FALSE(host.region_exists()) << "the new region is removed again";
  }
}

TEST_F(Start, DoesNotMountWithANodeThatIsNotConfigured) {
  set_notify_lists("node2 node4", "node1", " ");
  EXPECT_TRUE(exits_with("start", Ocf::installed, "node node4 is not configured"));
  EXPECT_THAT(host.calls_text(), Not(HasSubstr("mount")));
  EXPECT_FALSE(host.region_exists());
}

TEST_F(Start, RemovesLinksIfTheMountFails) {
  host.command_results["mount"] = {1, "mount.ocfs2: Transport endpoint is not connected"};
  set_notify_lists("node2", "node1", " ");
  EXPECT_TRUE(exits_with("start", Ocf::generic, "Transport endpoint is not connected"));
  EXPECT_EQ(
      host.calls_text(),
      std::string("mkdir ") + kUuid +
          ", link node2, link node1, mount -t ocfs2 /dev/shared0 /mnt, unlink node1, unlink node2, rmdir " +
          kUuid);
}

TEST_F(Start, TrustsTheMountTableOverTheExitStatus) {
  host.mount_does_nothing = true;
  set_notify_lists("node2", "node1", " ");
  EXPECT_EQ(run("start"), Ocf::generic);
  EXPECT_FALSE(host.region_exists());
}

TEST_F(Start, ReplacesLinksLeftByAKilledAgent) {
  host.add_links({"node1", "node3"});
  set_notify_lists("node2", "node1", " ");
  EXPECT_EQ(calls_of(run("start")), "unlink node1, unlink node3, link node2, link node1, mount")
      << "this node is linked last again, and the stale member is removed";
}

TEST_F(Start, UnlinksNoNodeIfTheVolumeIsMountedOnAnotherDirectory) {
  host.add_links({"node1", "node3"});
  host.add_mount("/other");
  set_notify_lists("node2", "node1", " ");
  EXPECT_EQ(calls_of(run("start")), "link node2, mount");
  EXPECT_EQ(host.members(), (Names{"node1", "node2", "node3"}));
}

TEST_F(Start, CreatesTheMountPointAndPassesOptions) {
  environment["OCF_RESKEY_directory"] = "/mnt/new/er/";
  environment["OCF_RESKEY_options"] = "noatime,ro";
  host.command_results["mount"] = {32, "not now"};
  EXPECT_EQ(run("start"), Ocf::generic);
  EXPECT_THAT(host.calls_text(), HasSubstr("mkdir /mnt/new, mkdir /mnt/new/er, "));
  EXPECT_THAT(host.calls_text(), HasSubstr("mount -t ocfs2 -o noatime,ro /dev/shared0 /mnt/new/er,"));
}

TEST_F(Start, RequiresClusterParameterIfThereAreSeveralClusters) {
  host.add_cluster("other", {"node1"}, "node1");
  EXPECT_TRUE(exits_with("start", Ocf::args, "(lab, other)"))
      << "a local error: other nodes may have a single cluster";
  EXPECT_EQ(host.calls_text(), "");
  environment["OCF_RESKEY_cluster"] = "lab";
  EXPECT_EQ(run("start"), Ocf::success);
  environment["OCF_RESKEY_cluster"] = "third";
  EXPECT_EQ(run("start"), Ocf::installed);
}

TEST_F(Start, IgnoresFilesInTheConfigfsRoot) {
  host.files[std::string(kRoot) + "/version"] = "1\n";  // a file is not a cluster
  EXPECT_EQ(run("start"), Ocf::success);
  EXPECT_TRUE(host.region_exists());
}

TEST_F(Start, FailsIfNoNodeIsMarkedLocal) {
  host.files[std::string(kRoot) + "/lab/node/node1/local"] = "0\n";
  EXPECT_TRUE(exits_with("start", Ocf::installed, "is marked as local"));
}

TEST_F(Start, FailsIfPacemakerAndConfigfsNodeNamesDiffer) {
  set_meta("on_node", "node1.example.org");
  EXPECT_TRUE(exits_with("start", Ocf::installed, "Pacemaker calls this node node1.example.org"));
}

TEST_F(Start, RequiresUserHeartbeatMode) {
  host.files["/sys/fs/o2cb/heartbeat_mode"] = "disk\n";
  EXPECT_EQ(run("start"), Ocf::installed);
  host.files.erase("/sys/fs/o2cb/heartbeat_mode");
  EXPECT_EQ(run("start"), Ocf::installed);
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(Start, RefusesVolumesThatCannotBeShared) {
  environment["OCF_RESKEY_fstype"] = "ext4";
  EXPECT_TRUE(exits_with("start", Ocf::configured, "ext4 is not"));
  environment.erase("OCF_RESKEY_fstype");
  for (const Superblock& block : {Superblock{.incompat = 0x4008}, Superblock{.stack = "pcmk"},
                                  Superblock{.incompat = 0x80, .stack = "cman"}, Superblock{.stack_flags = 1},
                                  Superblock{.cluster = "other"}}) {
    host.superblocks["/dev/shared0"] = block.bytes();
    EXPECT_EQ(run("start"), Ocf::args)
        << "a local error: the path may name a different device on other nodes";
  }
  host.superblocks["/dev/shared0"] = Superblock{.incompat = 0, .stack = "", .cluster = ""}.bytes();
  EXPECT_EQ(run("start"), Ocf::success) << "the volume is not bound to any cluster";
}

TEST_F(Start, RefusesCloneWithoutNotify) {
  set_meta("notify", "false");
  EXPECT_TRUE(exits_with("start", Ocf::configured, "notify=true"));
  set_meta("clone_max", "1");
  EXPECT_EQ(run("start"), Ocf::success) << "a single instance needs no notifications";
}

TEST_F(Start, RefusesCloneOptionsThatCannotWork) {
  set_meta("globally_unique", "true");
  EXPECT_EQ(run("start"), Ocf::configured);
  set_meta("globally_unique", "false");
  set_meta("clone_node_max", "2");
  EXPECT_EQ(run("start"), Ocf::configured);
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(Start, RefusesRequiresAttributeThatSkipsFencing) {
  for (const char* requirement : {"nothing", "quorum", "Nothing"}) {
    manager.requirement = requirement;
    EXPECT_TRUE(exits_with("start", Ocf::configured, "requires=fencing")) << requirement;
  }
  EXPECT_EQ(host.calls_text(), "");
  for (const char* requirement : {"", "fencing", "unfencing"}) {
    manager.requirement = requirement;
    EXPECT_EQ(run("start"), Ocf::success) << requirement;
    EXPECT_EQ(run("stop"), Ocf::success);
  }
}

TEST_F(Start, MissingDeviceIsALocalError) {
  host.devices.clear();
  EXPECT_EQ(run("start"), Ocf::installed);
  host.devices["/dev/shared0"] = 1;
  host.superblocks.clear();
  EXPECT_TRUE(exits_with("start", Ocf::installed, "no OCFS2 volume"));
}

TEST_F(Start, UnreadableDeviceIsARetryableError) {
  host.disk_hangs = true;
  EXPECT_TRUE(exits_with("start", Ocf::generic, "/dev/shared0 cannot be read"));
}

TEST_F(Start, DoesNotLinkPeerFencedInTheSameTransition) {
  manager.states = {{"node2", {NodeState::online}}, {"node3", {NodeState::down}}};
  set_notify_lists("node2 node3", "node1", " ");
  EXPECT_EQ(run("start"), Ocf::success) << host.log_text();
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
}

TEST_F(Start, PathsMustBeAbsolute) {
  for (const std::string name : {"device", "directory", "configfs"}) {
    const Environment before = environment;
    environment["OCF_RESKEY_" + name] = "cluster";
    EXPECT_EQ(run("start"), Ocf::configured) << name;
    environment = before;
  }
  environment.erase("OCF_RESKEY_device");
  EXPECT_EQ(run("start"), Ocf::configured);
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(Start, ParsesAndValidatesLinkAndPort) {
  environment["OCF_RESKEY_link"] = "1";
  environment["OCF_RESKEY_port"] = "7778";
  const Parameters parameters = Parameters::from(environment);
  EXPECT_EQ(parameters.link, 1);
  EXPECT_EQ(parameters.port, 7778);
  for (const auto& [name, value] :
       {std::pair("link", "8"), std::pair("link", "x"), std::pair("port", "0"), std::pair("port", "65536")}) {
    Environment wrong = environment;
    wrong[std::string("OCF_RESKEY_") + name] = value;
    EXPECT_THROW(Parameters::from(wrong).check(wrong), Failure) << name << " " << value;
  }
}

TEST_F(Start, FailsIfAnotherAgentKeepsTheLock) {
  host.all_locks_taken = true;
  EXPECT_TRUE(exits_with("start", Ocf::generic, "another o2member"));
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(Start, TwoVolumesHaveIndependentMembers) {
  const std::string other = "FEDCBA9876543210FEDCBA9876543210";
  host.add_disk("/dev/shared1", 17, {.uuid = other});
  host.files["/sys/dev/block/0:17/uevent"] = "DEVNAME=shared1\n";
  host.add_directory("/mnt1");
  started_with({"node2"});
  environment["OCF_RESKEY_device"] = "/dev/shared1";
  environment["OCF_RESKEY_directory"] = "/mnt1";
  set_notify_lists("node3", "node1", " ");
  EXPECT_EQ(run("start"), Ocf::success) << host.log_text();
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
  EXPECT_EQ(host.members(other), (Names{"node1", "node3"}));
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
  EXPECT_FALSE(host.region_exists(other));
  EXPECT_TRUE(host.mounted("/mnt"));
}

TEST_F(Start, OtherActionsAreNotImplemented) {
  for (const std::string action : {"promote", "reload", ""})
    EXPECT_EQ(run(action), Ocf::unimplemented) << action;
}

TEST_F(Start, RefusesManualCall) {
  environment.erase("OCF_RESKEY_CRM_meta_notify_active_uname");
  EXPECT_EQ(run("start"), Ocf::generic);
  set_meta("notify", "false");
  set_meta("clone_max", "1");
  set_meta("on_node", "");
  EXPECT_TRUE(exits_with("start", Ocf::generic, "called by hand"));
  EXPECT_EQ(host.calls_text(), "");
  set_meta("on_node", "node1");
  EXPECT_EQ(run("start"), Ocf::success) << "Pacemaker sends no lists to a resource that is not a clone";
}

TEST_F(Start, UnlistedSlotHolderMustBeConfirmedStopped) {
  host.slots = "0 3\n";  // node2
  manager.running = {"node2"};
  for (const auto state : {NodeState::unknown, NodeState::online, NodeState::detached, NodeState::unclean}) {
    manager.states["node2"] = {state};
    EXPECT_EQ(run("start"), Ocf::generic);
    EXPECT_THAT(host.logged.back(), testing::MatchesRegex("start: node2 may have the volume: .* node2`.*"));
  }
  EXPECT_EQ(host.calls_text(), "");
  manager.running = {};
  for (const auto proof : {NodeState::down, NodeState::online}) {
    manager.states["node2"] = {NodeState::unclean, proof};
    EXPECT_EQ(run("start"), Ocf::success);
    EXPECT_EQ(run("stop"), Ocf::success);
  }
}

TEST_F(Start, NodeWithoutSlotBlocksStartOnlyWhileUnclean) {
  manager.states["node2"] = {NodeState::unclean};
  EXPECT_TRUE(exits_with("start", Ocf::generic, "stonith-enabled=true"));
  manager.states["node2"] = {NodeState::detached};
  EXPECT_EQ(run("start"), Ocf::success);
}

TEST_F(Start, FailsIfTheSlotMapIsUnreadable) {
  for (const char* output : {"", "debugfs.ocfs2: I/O error on channel", "Slot# Node#\nslotmap: failed"}) {
    host.command_results["debugfs.ocfs2"] = {0, output};
    EXPECT_EQ(run("start"), Ocf::generic) << output;
  }
}

TEST_F(Start, RefusesUuidPathWhileASnapshotHasTheSameUuid) {
  const std::string device = environment["OCF_RESKEY_device"] = "/dev/disk/by-uuid/0123";
  for (const std::string& name : Argv{device, "/dev/sdb"})
    host.add_disk(name, host.devices["/dev/shared0"] + 16);
  host.command_results["blkid"] = {0, "/dev/shared0\n/dev/sdb\n"};
  EXPECT_TRUE(exits_with("start", Ocf::generic, "/dev/sdb and /dev/shared0 are different disks"));
  host.add_directory("/sys/dev/block/8:0/holders");
  host.files["/sys/dev/block/8:0/holders/dm-0"] = "";
  EXPECT_NO_THROW(check_uuid_is_unique(host, kUuid)) << "a multipath component is not a copy";
  host.forget_directory("/sys/dev/block/8:0/holders");
  host.files["/sys/dev/block/8:0/device/wwid"] = host.files["/sys/dev/block/8:16/device/wwid"] = "naa.6\n";
  EXPECT_EQ(run("start"), Ocf::success) << "two paths to one disk";
}

TEST_F(Start, ContinuesWithoutAPeerWhoseStartFailed) {
  set_notify_lists(" ", "node1 node2 node3", " ");
  host.blocking_nodes = {"node3"};
  EXPECT_TRUE(exits_with("start", Ocf::generic, "not connected")) << "node3 may still connect";
  manager.failed = {"node3"};
  host.slots = "0 4\n";  // node3
  EXPECT_EQ(run("start"), Ocf::generic)
      << "node3 holds a slot, so its mount may continue after the failed start";
  host.slots.clear();
  EXPECT_TRUE(exits_with("start", Ocf::success, "the start of the volume on node3 has failed"));
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
}

TEST_F(Start, RequiresSbdToReadTheSlotOfThisNode) {
  host.files["/etc/default/sbd"] = "SBD_DEVICE=/dev/sbd\n";
  host.files["/proc/sys/kernel/hostname"] = "renamed\n";
  host.command_results["sbd"] = {0, "0\tnode1\tclear\n1\trenamed\tclear\n"};
  EXPECT_TRUE(exits_with("start", Ocf::args, "SBD_OPTS=\"-n node1\""));
  host.files["/etc/default/sbd"] += "SBD_OPTS=\"-n node1\"\n";
  EXPECT_TRUE(exits_with("start", Ocf::installed, "no sbd runs here"));
  host.add_process(77, "sbd");
  host.files["/proc/77/cmdline"] = "sbd: watcher: /dev/sbd - slot: 1 - uuid: 5";
  EXPECT_EQ(run("start"), Ocf::args) << "the running sbd still reads the old slot";
  host.files["/proc/77/cmdline"] = "sbd: watcher: /dev/sbd - slot: 0 - uuid: 5";
  EXPECT_EQ(run("start"), Ocf::success);
}

TEST_F(Start, BusyErrorPointsToTheO2cbMigrationSection) {
  for (const char* text :
       {"Device or resource busy", "Internal logic failure while mounting. This error 16."}) {
    host.command_results["mount"] = {1, text};
    host.logged.clear();
    EXPECT_TRUE(exits_with("start", Ocf::generic, "FROM O2CB"));
  }
}

TEST_F(Start, TwoResourcesOfOneVolumeShareALock) {
  host.locks_taken = {kUuid};
  for (const char* action : {"start", "stop", "notify"}) EXPECT_EQ(run(action), Ocf::generic) << action;
}

TEST_F(Start, RemovesOldLinksOfARebootedNodeFromAllVolumes) {
  const std::string other(32, 'F');
  started_with({"node2"});
  host.add_links({"node1", "node2"}, other);
  host.files["/run/o2member/" + other + ".node2.linked"] = "0\n";
  manager.rebooted = {"node2"};
  set_notify_lists("node1", "node2", " ");
  EXPECT_EQ(calls_of(notify("pre", "start")), "unlink node2, unlink node2, link node2");
}

TEST_F(Start, FailsIfAnUnconfiguredNodeHoldsASlot) {
  host.slots = "0 77\n";
  EXPECT_TRUE(exits_with("start", Ocf::generic, "node number 77 may have the volume"));
}

}  // namespace
}  // namespace o2member
