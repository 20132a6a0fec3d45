// SPDX-License-Identifier: GPL-2.0-or-later

#include "test/agent_fixture.h"

namespace o2member {
namespace {

using Stop = AgentTest;
using Monitor = AgentTest;

TEST_F(Stop, UnmountsThenUnlinksSelfThenPeersThenRemovesTheRegion) {
  started_with({"node2", "node10"});
  EXPECT_EQ(calls_of(run("stop")),
            std::string("umount /mnt, unlink node1, unlink node10, unlink node2, rmdir ") + kUuid);
}

TEST_F(Stop, SucceedsIfAlreadyStopped) {
  EXPECT_EQ(run("stop"), Ocf::success);
  started_with({"node2"});
  EXPECT_EQ(run("stop"), Ocf::success);
  host.calls.clear();
  EXPECT_EQ(calls_of(run("stop")), "");
}

TEST_F(Stop, KeepsMembershipAfterAFailedUmount) {
  started_with({"node2"});
  host.busy = {"/mnt"};
  EXPECT_EQ(run("stop"), Ocf::generic);
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
  EXPECT_THAT(host.log_text(), HasSubstr("target is busy"));
  EXPECT_THAT(host.calls_text(), Not(HasSubstr("link")));
}

TEST_F(Stop, TriesAgainWhileTheVolumeIsBusy) {
  started_with({"node2"});
  host.busy = {"/mnt"};
  host.on_pause = [&] { host.busy.clear(); };
  EXPECT_EQ(run("stop"), Ocf::success);
  EXPECT_FALSE(host.region_exists());
}

TEST_F(Stop, FailsIfUmountExitsWithZeroButTheMountRemains) {
  started_with({"node2"});
  host.umount_does_nothing = true;
  EXPECT_EQ(run("stop"), Ocf::generic);
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
}

TEST_F(Stop, UnmountsSubmountsFirst) {
  started_with({});
  host.mounts.push_back({"0:50", "/mnt/a/b", "tmpfs", "tmpfs", "rw"});
  host.mounts.push_back({"0:51", "/mnt/a", "tmpfs", "tmpfs", "rw"});
  host.mounts.push_back({"0:52", "/mnt2", "tmpfs", "tmpfs", "rw"});  // shares only a name prefix with /mnt
  host.add_mount("/srv/bound");                                      // a bind mount of the volume
  EXPECT_EQ(
      calls_of(run("stop")),
      std::string("umount /mnt/a/b, umount /srv/bound, umount /mnt/a, umount /mnt, unlink node1, rmdir ") +
          kUuid);
  EXPECT_TRUE(host.mounted("/mnt2"));
}

TEST_F(Stop, UnmountsLoopMountsOfItsFilesFirst) {
  started_with({});
  host.mounts.push_back({"7:0", "/srv", "ext4", "/dev/loop0", "rw"});
  host.mounts.push_back({"259:1", "/opt", "ext4", "/dev/loop1p1", "rw"});
  host.mounts.push_back({"7:2", "/tmp/deep/down", "ext4", "/dev/loop2", "rw"});
  host.files["/sys/dev/block/7:0/loop/backing_file"] = "/mnt/images/disk\n";
  host.files["/sys/dev/block/259:1/../loop/backing_file"] = "/srv/inner\n";
  host.files["/sys/dev/block/7:2/loop/backing_file"] = "/mntx/other\n";
  EXPECT_THAT(calls_of(run("stop")), StartsWith("umount /opt, umount /srv, umount /mnt, "));
  EXPECT_TRUE(host.mounted("/tmp/deep/down"));
}

TEST_F(Stop, UnmountsAMountThatCoversTheVolume) {
  started_with({});
  host.mounts.push_back({"0:50", "/mnt", "tmpfs", "tmpfs", "rw"});
  EXPECT_EQ(run("monitor"), Ocf::generic);
  EXPECT_EQ(run("stop"), Ocf::success);
  EXPECT_FALSE(host.mounted("/mnt") || host.region_exists());
}

TEST_F(Stop, RemovesNfsExportsFirst) {
  started_with({});
  host.files["/var/lib/nfs/etab"] =
      "/mnt/a\\040b\t10.0.0.0/8(rw,sync)\n/mntx\t*(ro)\n/mnt\tclient.example(rw)\n";
  host.command_results["exportfs"] = {0, ""};
  EXPECT_THAT(calls_of(run("stop")),
              StartsWith("exportfs -u 10.0.0.0/8:/mnt/a b, exportfs -u client.example:/mnt, umount /mnt, "));
  EXPECT_THAT(host.calls_text(), Not(HasSubstr("mntx")));
}

TEST_F(Stop, KeepsTheRegionWhileTheKernelUsesIt) {
  started_with({"node2"});
  host.domains = {kUuid};  // a mount in another namespace has the same effect
  EXPECT_EQ(run("stop"), Ocf::generic);
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
  EXPECT_THAT(host.log_text(), HasSubstr("still in use"));
}

TEST_F(Stop, UnmountsALateMountOfAKilledStart) {
  started_with({"node2"});
  host.mounts.clear();
  host.domains = {kUuid};
  bool late = false;
  host.on_pause = [&] {
    if (std::exchange(late, true)) return;
    host.domains.clear();
    host.add_mount("/mnt");
  };
  EXPECT_EQ(run("stop"), Ocf::success);
  EXPECT_TRUE(late);
  EXPECT_FALSE(host.mounted("/mnt") || host.region_exists());
  EXPECT_FALSE(host.fenced);
}

TEST_F(Stop, WaitsForAConcurrentUmount) {
  started_with({"node2"});
  host.mounts.clear();
  host.domains = {kUuid};
  host.on_pause = [&] { host.domains.clear(); };
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  EXPECT_FALSE(host.region_exists());
}

TEST_F(Stop, UnlinksAPeerThatDiesDuringUmount) {
  started_with({"node2", "node3"});
  host.blocking_nodes = {"node2"};
  manager.states = {{"node2", {NodeState::unclean, NodeState::down}}, {"node3", {NodeState::unclean}}};
  EXPECT_EQ(calls_of(run("stop")),
            std::string("umount /mnt, unlink node2, unlink node1, unlink node3, rmdir ") + kUuid);
}

TEST_F(Stop, UnlinksAPeerThatDiesDuringAConcurrentUmount) {
  started_with({"node2"});
  host.mounts.clear();
  host.domains = {kUuid};
  host.on_pause = [&] {
    if (!host.members().contains("node2")) host.domains.clear();
  };
  manager.states = {{"node2", {NodeState::down}}};
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  EXPECT_FALSE(host.region_exists());
}

TEST_F(Stop, FastUmountDoesNotQueryPacemaker) {
  started_with({"node2"});
  manager.queried.clear();
  EXPECT_EQ(run("stop"), Ocf::success);
  EXPECT_EQ(manager.queried, std::vector<std::string>{});
}

TEST_F(Stop, WorksWithoutTheDevice) {
  started_with({"node2"});
  host.superblocks.clear();
  host.devices.clear();
  EXPECT_EQ(run("monitor"), Ocf::success) << "the volume is still mounted";
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  EXPECT_FALSE(host.mounted("/mnt") || host.region_exists());
}

// Administrators use by-id paths, while the mount table shows the kernel's device name.
TEST_F(Stop, StopsAnAdoptedMountWithoutTheDevice) {
  environment["OCF_RESKEY_device"] = "/dev/disk/by-id/x";
  host.add_disk("/dev/disk/by-id/x", host.devices["/dev/shared0"]);
  for (const std::string adopts : {"start", "monitor"}) {
    host.add_links({"node1", "node2"});
    host.add_mount("/mnt");
    set_notify_lists("node2", "node1", " ");
    ASSERT_EQ(run(adopts), Ocf::success) << host.log_text();
    const auto device = host.devices.extract("/dev/disk/by-id/x");
    EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
    EXPECT_FALSE(host.mounted("/mnt") || host.region_exists()) << adopts;
    host.devices["/dev/disk/by-id/x"] = device.mapped();
  }
}

TEST_F(Stop, UnmountsAVolumeWhoseUuidIsUnknown) {
  started_with({"node2"});
  host.files.erase("/run/o2member/%-mnt.state");
  environment["OCF_RESKEY_device"] = "/dev/disk/by-id/gone";
  EXPECT_EQ(run("stop"), Ocf::generic);
  EXPECT_FALSE(host.mounted("/mnt"));
  EXPECT_THAT(host.log_text(), HasSubstr("manually"));
}

TEST_F(Stop, UsesTheRecordedDeviceNumberIfTheNumberHasChanged) {
  started_with({"node2"});
  host.devices["/dev/shared0"] = host.devices["/dev/shared0"] + 1;
  host.add_disk("/dev/old", host.devices["/dev/shared0"] - 1);
  EXPECT_EQ(run("monitor"), Ocf::success);
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  EXPECT_FALSE(host.mounted("/mnt") || host.region_exists());
}

TEST_F(Stop, FailsIfAnUnidentifiedOcfs2VolumeIsMounted) {
  host.mounts.push_back({"8:99", "/mnt", "ocfs2", "/dev/other", "rw"});
  host.superblocks.clear();  // the device exists, but has no readable superblock
  EXPECT_EQ(run("stop"), Ocf::generic);
  EXPECT_TRUE(host.mounted("/mnt"));
}

TEST_F(Stop, IdentifiesAManualMountWhileTheDiskHangs) {
  started_with({});
  host.files.erase("/run/o2member/%-mnt.state");
  host.disk_hangs = true;
  EXPECT_EQ(run("monitor"), Ocf::success) << host.log_text();
  host.files.erase("/run/o2member/%-mnt.state");
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  EXPECT_FALSE(host.region_exists());
}

TEST_F(Stop, ReportsAnUnknownUuid) {
  started_with({"node2"});
  host.superblocks.clear();
  host.files.erase("/run/o2member/%-mnt.state");
  EXPECT_TRUE(exits_with("stop", Ocf::generic, "manually"));
}

TEST_F(Stop, SucceedsWithInvalidParameters) {
  environment.erase("OCF_RESKEY_device");
  EXPECT_EQ(run("stop"), Ocf::success);
  environment["OCF_RESKEY_device"] = "/dev/none";
  EXPECT_EQ(run("stop"), Ocf::success) << "no such device here";
  environment["OCF_RESKEY_fstype"] = "ext4";
  EXPECT_EQ(run("stop"), Ocf::success);
}

// A failed stop would get the node fenced.
TEST_F(Stop, SucceedsAfterAStartThatFailedValidation) {
  environment["OCF_RESKEY_cluster"] = "third";
  EXPECT_EQ(run("start"), Ocf::installed);
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  environment.erase("OCF_RESKEY_cluster");
  host.files[std::string(kRoot) + "/lab/node/node1/local"] = "0\n";
  EXPECT_EQ(run("start"), Ocf::installed);
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  host.add_cluster("other", {"node1"}, "node1");
  EXPECT_EQ(run("start"), Ocf::args);
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
}

TEST_F(Stop, RemovesMembershipThatHasNoMount) {
  host.add_links({"node1", "node2"});
  EXPECT_EQ(calls_of(run("stop")), std::string("unlink node1, unlink node2, rmdir ") + kUuid);
}

TEST_F(Stop, FailsIfALinkCannotBeRemoved) {
  started_with({"node2"});
  host.injected_errors = {{"unlink node2", EIO}};
  EXPECT_TRUE(exits_with("stop", Ocf::generic, "EIO"));
}

TEST_F(Monitor, SucceedsDuringAManualUmount) {
  started_with({"node2"});
  host.mounts.clear();
  EXPECT_EQ(run("monitor"), Ocf::not_running);
  host.locks_taken = {"hand" + StateFile::encode_directory("/mnt")};
  EXPECT_EQ(run("monitor"), Ocf::not_running) << "the lock of a manual mount must not hide the stopped state";
  host.locks_taken = {StateFile::umount_lock_name("/mnt")};
  EXPECT_EQ(run("monitor"), Ocf::success);
  StateFile::remove(host, "/mnt");
  EXPECT_EQ(run("monitor"), Ocf::not_running);
}

TEST_F(Monitor, LockErrorIsNotMistakenForAManualUmount) {
  started_with({"node2"});
  host.unreadable = {{"/run/o2member/" + StateFile::umount_lock_name("/mnt") + ".lock", EMFILE},
                     {"/run/o2member/" + std::string(kUuid) + ".lock", EMFILE}};
  set_meta("interval", "20000");
  EXPECT_EQ(run("monitor"), Ocf::success) << "the volume is healthy";
  host.mounts.clear();
  EXPECT_EQ(run("monitor"), Ocf::generic)
      << "the volume is unmounted, and no manual umount is known to be running";
}

TEST_F(Monitor, ReportsWhetherTheVolumeIsMounted) {
  EXPECT_EQ(run("monitor"), Ocf::not_running);
  started_with({"node2"});
  EXPECT_EQ(run("monitor"), Ocf::success);
  EXPECT_EQ(run("status"), Ocf::success);
}

TEST_F(Monitor, IgnoresAnotherVolumeOnTheDirectory) {
  host.mounts.push_back({"8:1", "/mnt", "ocfs2", "/dev/other", "rw"});
  EXPECT_EQ(run("monitor"), Ocf::not_running);
}

TEST_F(Monitor, MatchesMountsByDeviceNumber) {
  started_with({});
  host.devices["/dev/disk/by-id/x"] = host.devices["/dev/shared0"];
  environment["OCF_RESKEY_device"] = "/dev/disk/by-id/x";
  EXPECT_EQ(run("monitor"), Ocf::success);
  host.mounts.back().fstype = "ext4";
  EXPECT_EQ(run("monitor"), Ocf::not_running) << "a file system of another type belongs to another resource";
}

TEST_F(Monitor, FailsIfTheVolumeIsMountedOnAnotherDirectory) {
  host.add_links({"node1"});
  host.add_mount("/other");
  EXPECT_TRUE(exits_with("monitor", Ocf::generic, "is mounted on /other"));
}

TEST_F(Monitor, KeepsUncleanAndUnknownMembers) {
  started_with({"node2", "node3"});
  // A monitor gets no notification lists, and Pacemaker may temporarily have no state for a node.
  for (const char* list : {"active", "start", "stop"})
    environment.erase("OCF_RESKEY_CRM_meta_notify_" + std::string(list) + "_uname");
  manager.states = {{"node2", {NodeState::unclean}}, {"node3", {NodeState::unknown}}};
  set_meta("interval", "20000");
  EXPECT_EQ(calls_of(run("monitor")), "");
  EXPECT_EQ(host.members(), (Names{"node1", "node2", "node3"}));
}

TEST_F(Monitor, RecurringMonitorUnlinksDeadMembers) {
  started_with({"node2", "node3"});
  manager.states = {{"node2", {NodeState::down}}, {"node3", {NodeState::online}}};
  EXPECT_EQ(calls_of(run("monitor")), "") << "a probe changes nothing";
  set_meta("interval", "20000");
  EXPECT_EQ(calls_of(run("monitor")), "unlink node2");
}

TEST_F(Monitor, UnlinksAFencedNodeThatRebootedWithoutTheVolume) {
  started_with({"node2", "node3"});
  manager.states = {{"node2", {NodeState::online}}, {"node3", {NodeState::online}}};
  manager.rebooted = {"node2", "node3"};
  host.set_connections({{4, 0}});  // node3
  set_meta("interval", "20000");
  EXPECT_EQ(calls_of(run("monitor")), "unlink node2")
      << "node3 is connected, so its link belongs to its current incarnation";
}

TEST_F(Monitor, UnlinksNothingWhileAnotherActionHoldsTheLock) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::down}}};
  host.all_locks_taken = true;
  set_meta("interval", "20000");
  EXPECT_EQ(calls_of(run("monitor")), "");
}

TEST_F(Monitor, FindsTheRegionInAnyCluster) {
  started_with({"node2"});
  host.add_cluster("other", {"node1"}, "node1");
  EXPECT_EQ(run("monitor"), Ocf::success) << host.log_text();
  environment["OCF_RESKEY_cluster"] = "other";
  EXPECT_EQ(run("monitor"), Ocf::success) << host.log_text();
  EXPECT_EQ(run("stop"), Ocf::success) << host.log_text();
  EXPECT_FALSE(host.region_exists());
}

TEST_F(Monitor, FailsOnAReadOnlyVolumeUnlessConfiguredReadOnly) {
  started_with({});
  host.mounts.back().super_options = "ro,heartbeat=local";
  EXPECT_EQ(run("monitor"), Ocf::generic);
  environment["OCF_RESKEY_options"] = "noatime,ro";
  EXPECT_EQ(run("monitor"), Ocf::success);
}

TEST_F(Monitor, FailsIfMountedWithoutMembership) {
  host.add_mount("/mnt");
  EXPECT_EQ(run("monitor"), Ocf::generic);
  host.mounts.clear();
}

TEST_F(Monitor, RequiresTheDirectoryParameter) {
  environment.erase("OCF_RESKEY_directory");
  EXPECT_EQ(run("monitor"), Ocf::configured);
}

}  // namespace
}  // namespace o2member
