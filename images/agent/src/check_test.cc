// SPDX-License-Identifier: GPL-2.0-or-later
#include "check.h"

#include "manager.h"
#include "region.h"
#include "test/fake_crm.h"

namespace o2member {
namespace {

struct FakeNodes {
  ClusterNodes nodes{
      .cluster = "lab", .nodes = {{"node1", 1, "10.77.0.1"}, {"node2", 2, "10.77.0.2"}}, .local_node_id = 1};
  std::string failure;
  ClusterNodes operator()(int /*link*/) const {
    if (!failure.empty()) throw Failure(Ocf::installed, failure);
    return nodes;
  }
};

/// This machine is node1 of two nodes. Pacemaker, a fence device and a mounted volume make all checks pass.
class CheckTest : public MountHelperTest {
 protected:
  CheckTest() {
    for (const char* node : {"node3", "node10"})
      host.forget_directory(std::string(kRoot) + "/lab/node/" + node);
    host.add_mount("/mnt");
    host.set_connections({{3, 0}});  // node2
    host.command_results["stonith_admin"] = {
        0, "<pacemaker-result><list><item>fencing</item></list></pacemaker-result>"};
    host.command_results["blkid"] = {0, "/dev/sda\n/dev/shared0\n"};
    host.command_results["ssh"] = {0, "node2: ready: all\n"};
    host.files["/proc/sys/kernel/osrelease"] = "6.12.121+deb12-amd64\n";
  }
  FakeNodes source;
  CheckOptions options;
  std::map<std::string, std::string, std::less<>> connect_errors;  ///< error texts by address

  /// Returns the output of `o2member check` for this node, or for all nodes.
  std::string check(bool all = false) {
    Check check(
        host, source, options,
        [&](const std::string& address, int) {
          return connect_errors.contains(address) ? connect_errors.at(address) : "";
        },
        [](const std::string& name) { return name; });
    std::string text;
    const auto print = [&](const std::string& more) { text += more; };
    ready = check.check_this_node(print);
    if (all && !check.check_other_nodes(print)) ready = false;
    return text;
  }
  bool ready = false;
  void TearDown() override {
    EXPECT_THAT(host.unexpected_changes, IsEmpty());
    EXPECT_THAT(host.calls_text(), Not(HasSubstr("set "))) << "a check changes nothing";
    EXPECT_THAT(host.calls_text(), Not(HasSubstr("mkdir ")));
  }
};

TEST_F(CheckTest, PrintsOneLineForAReadyNode) {
  EXPECT_EQ(
      check(),
      "node1: ready: modules, updates, heartbeat, corosync, manager, sbd, fencing (node2 not tried), volume, network, mount (on /mnt), progress\n");
  EXPECT_TRUE(ready);
}

TEST_F(CheckTest, WarnsOfARetiredNodeThatTheKernelStillHas) {
  host.add_directory(std::string(kRoot) + "/lab/node/node3");
  EXPECT_THAT(check(), HasSubstr("node1: WARNING corosync: the kernel still has node3,"));
  EXPECT_TRUE(ready);
}

TEST_F(CheckTest, WarnsOfTheServiceThatUnmountsByForce) {
  host.command_results["systemctl is-enabled ocfs2"] = {0, "enabled\n"};
  EXPECT_THAT(check(), HasSubstr("node1: WARNING heartbeat: the service ocfs2 is enabled"));
  EXPECT_TRUE(ready);
}

TEST_F(CheckTest, IsNotReadyWhileAMemberDoesNotWrite) {
  host.add_links({"node1", "node2"});
  host.slots = "0 1\n1 3\n";
  host.heartbeat_slots = {{1, true}, {3, true}};
  EXPECT_THAT(check(), HasSubstr("node1: ready: "));
  host.heartbeat_slots[3] = false;
  EXPECT_THAT(check(), testing::StartsWith("node1: MISSING progress: the volume gets no writes from node2:"));
  EXPECT_FALSE(ready);
  host.slots = "0 1\n";
  EXPECT_TRUE((check(), ready)) << "a node without a slot has been recovered";
}

TEST_F(CheckTest, IsNotReadyWhileATaskWaitsForAClusterLock) {
  host.add_process(7, "cat");
  for (const char* path : {"/proc/7/task", "/proc/7/task/7"}) host.add_directory(path);
  host.files["/proc/7/task/7/stack"] = "[<0>] __ocfs2_cluster_lock.constprop.0+0x2f1/0x900 [ocfs2]\n";
  std::string& task_status = host.files["/proc/7/task/7/status"];
  task_status = "State:\tD (disk sleep)\nvoluntary_ctxt_switches:\t1\n";
  EXPECT_THAT(check(),
              testing::StartsWith("node1: MISSING progress: these tasks have waited for another node for"));
  EXPECT_THAT(check(), HasSubstr(" s: cat (pid 7);"));
  EXPECT_FALSE(ready);
  host.on_pause = [&] { task_status += "nonvoluntary_ctxt_switches:\t1\n"; };
  EXPECT_TRUE((check(), ready)) << "a task that has run in between only meets contention";
}

TEST_F(CheckTest, ShowsTheLastSuccessfulFencing) {
  host.intercept([&](const Argv& argv) -> FakeHost::MaybeResult {
    if (argv != kCrmMonNodesCommand) return std::nullopt;
    return CommandResult{
        0,
        "<pacemaker-result><fence_history><fence_event action=\"reboot\" target=\"node2\" status=\"success\" completed=\"2026-12-18 15:31:04Z\"/></fence_history></pacemaker-result>"};
  });
  EXPECT_THAT(check(), HasSubstr("fencing (node2 2026-12-18 15:31 UTC)"));
}

TEST_F(CheckTest, SuggestsThePackageIfModulesAreMissing) {
  host.files.erase(kHeartbeatModePath);
  host.command_results["modinfo"] = {0, "\n"};
  EXPECT_THAT(check(), HasSubstr("node1: MISSING modules: Linux 6.12.121+deb12-amd64 has no modules"));
  EXPECT_THAT(
      check(),
      HasSubstr("\n    apt install ./ocfs2-membership-core-dkms_*.deb linux-headers-6.12.121+deb12-amd64\n"));
  EXPECT_FALSE(ready);
}

constexpr const char* kStatusProgram = "/usr/lib/ocfs2-membership/status";

TEST_F(CheckTest, WarnsOfModulesThatAreOlderThanTheKernel) {
  host.files[kStatusProgram] = "";
  host.command_results[kStatusProgram] = {3, "older\n    remedy\n"};
  EXPECT_THAT(check(), HasSubstr("node1: WARNING updates: older\n    remedy\n"));
  EXPECT_TRUE(ready);
  host.command_results[kStatusProgram] = {0, ""};
  EXPECT_THAT(check(), Not(HasSubstr("WARNING")));
}

TEST_F(CheckTest, FailsIfTheNextKernelHasNoModules) {
  host.files[kStatusProgram] = "";
  host.command_results[kStatusProgram] = {4, "cannot mount\n    remedy\n"};
  EXPECT_THAT(check(), HasSubstr("node1: MISSING updates: cannot mount\n    remedy\n"));
  EXPECT_FALSE(ready);
  host.files.erase(kHeartbeatModePath);
  host.command_results["modinfo"] = {0, "\n"};
  EXPECT_THAT(check(), HasSubstr("node1: MISSING modules: cannot mount\n    remedy\n"));
}

TEST_F(CheckTest, ReportsARemovedOrOldModulePackage) {
  host.files["/sys/module/ocfs2_nodemanager/version"] = "0.1\n";
  EXPECT_THAT(check(), HasSubstr("MISSING updates: the package of the loaded modules is removed"));
  host.add_directory("/usr/lib/ocfs2-membership");
  EXPECT_THAT(check(), HasSubstr("WARNING updates: this version of ocfs2-membership-dkms hides"));
  EXPECT_TRUE(ready);
}

TEST_F(CheckTest, SuggestsARebootIfStockModulesAreLoaded) {
  host.files.erase(kHeartbeatModePath);
  host.command_results["modinfo"] = {0, "0.1\n"};
  host.add_directory("/sys/module/ocfs2_nodemanager");
  EXPECT_THAT(check(), HasSubstr("MISSING modules: the kernel's own modules are loaded"));
  EXPECT_THAT(check(), HasSubstr("\n    reboot\n"));
}

TEST_F(CheckTest, LoadsModulesThatAreNotLoaded) {
  host.files.erase(kHeartbeatModePath);
  host.command_results["modinfo"] = {0, "0.1\n"};
  host.command_results["modprobe"] = {
      1, "modprobe: ERROR: could not insert 'ocfs2': Key was rejected by service"};
  EXPECT_THAT(check(), HasSubstr("mokutil --import"));
  host.intercept([&](const Argv& argv) -> FakeHost::MaybeResult {
    if (argv[0] != "modprobe") return std::nullopt;
    host.files[kHeartbeatModePath] = "disk\n";
    return CommandResult{0, ""};
  });
  host.forget_cluster("lab");
  EXPECT_THAT(check(), HasSubstr("ready: modules, updates, heartbeat,")) << "the first start sets the mode";
}

TEST_F(CheckTest, ReportsDiskHeartbeatInUse) {
  host.files[kHeartbeatModePath] = "disk\n";
  EXPECT_THAT(check(), HasSubstr("MISSING heartbeat: the heartbeat mode is disk, and cluster lab uses it"));
}

TEST_F(CheckTest, SkipsOtherChecksWithoutCorosync) {
  source.failure = "corosync does not answer";
  EXPECT_THAT(check(true),
              HasSubstr("MISSING corosync: corosync does not answer\n    systemctl enable --now"));
  EXPECT_THAT(host.calls_text(), Not(HasSubstr("ssh")));
  EXPECT_FALSE(ready);
}

TEST_F(CheckTest, ReportsAnUnusableCorosyncConfiguration) {
  source.nodes.nodes[0].address = "127.0.0.1";
  EXPECT_THAT(check(), HasSubstr("MISSING corosync: node1 has the address 127.0.0.1"));
  source.nodes.nodes[0] = {"node1", 300, "10.77.0.1"};
  EXPECT_THAT(check(), HasSubstr("nodeid 300"));
  source.nodes = FakeNodes().nodes;
  source.nodes.cluster = "other";
  EXPECT_THAT(check(), HasSubstr("the kernel has cluster lab, and corosync has other"));
}

TEST_F(CheckTest, ReportsMissingQuorum) {
  crm.quorum = "false";
  EXPECT_THAT(check(), HasSubstr("MISSING manager: there is no quorum"));
}

TEST_F(CheckTest, WithoutPacemakerRequiresMembershipFromTheWatch) {
  crm.running = false;
  EXPECT_THAT(check(), HasSubstr("MISSING manager: Pacemaker is not running"));
  host.add_links({"node2"});
  EXPECT_THAT(check(), HasSubstr("MISSING manager"));
  host.add_links({"node1"});
  EXPECT_THAT(check(), HasSubstr("corosync, manager, sbd, volume"));
  EXPECT_TRUE(ready);
}

TEST_F(CheckTest, ReportsANodeWithoutAFenceDevice) {
  host.command_results["stonith_admin"] = {0, "<pacemaker-result><list/></pacemaker-result>"};
  EXPECT_THAT(check(), HasSubstr("MISSING fencing: Pacemaker has no device that fences node2: see"));
  host.files["/etc/default/sbd"] = "SBD_DEVICE=\"/dev/pills\"\n";
  host.files["/run/sbd.pid"] = "77\n";
  host.add_process(77, "sbd");
  host.command_results["sbd"] = {0, ""};
  EXPECT_THAT(check(), HasSubstr("\n    cibadmin --modify --xml-file /usr/share/o2member/sbd.xml"));
}

TEST_F(CheckTest, ReportsAFencerThatDoesNotSeeItsDevices) {
  host.command_results["stonith_admin"] = {0, "<pacemaker-result><list/></pacemaker-result>"};
  crm.resources = "<primitive id=\"fencing\" class=\"stonith\" type=\"fence_o2sbd\"/>";
  EXPECT_THAT(check(), HasSubstr("MISSING fencing: Pacemaker's fencer on this node knows no device"));
  EXPECT_THAT(check(), HasSubstr("\n    kill -9 $(pidof pacemaker-fenced)\n"));
}

TEST_F(CheckTest, RequiresARunningSbdIfItHasADisk) {
  host.files["/etc/default/sbd"] = "SBD_DEVICE=/dev/pills\n";
  host.command_results["sbd"] = {1, "== disk /dev/pills unreadable!"};
  EXPECT_THAT(check(), HasSubstr("\n    sbd -d /dev/pills create\n"));
  host.command_results["sbd"] = {0, ""};
  EXPECT_THAT(check(), HasSubstr("MISSING sbd: sbd is not running"));
}

TEST_F(CheckTest, SuggestsMkfsWithTheClusterName) {
  host.command_results["blkid"] = {2, ""};
  EXPECT_THAT(check(), HasSubstr("\n    mkfs.ocfs2 -N 8 --cluster-stack=o2cb --cluster-name=lab DEVICE\n"));
  options.device = "/dev/none";
  EXPECT_THAT(check(), HasSubstr("MISSING volume: /dev/none is not a block device on this node"));
  host.superblocks["/dev/shared0"] = Superblock{.cluster = "other"}.bytes();
  options.device = "/dev/shared0";
  EXPECT_THAT(check(), HasSubstr("belongs to cluster other"));
}

TEST_F(CheckTest, RequiresADeviceOrUuidIfThereAreSeveralVolumes) {
  host.add_disk("/dev/sdb", 1, {.uuid = std::string(32, 'A')});
  host.command_results["blkid"] = {0, "/dev/sda\n/dev/sdb\n"};
  EXPECT_THAT(check(), HasSubstr("MISSING volume: there are several"));
  options.uuid = kUuid;
  EXPECT_THAT(check(), HasSubstr("volume, network"));
  options.device = "/dev/sdb";
  EXPECT_THAT(check(), HasSubstr("/dev/sdb is a different volume on this node"));
}

TEST_F(CheckTest, ReportsAnUnreachablePortAndItsNode) {
  connect_errors["10.77.0.2"] = "ETIMEDOUT";
  EXPECT_THAT(check(), HasSubstr("MISSING network: node2 (10.77.0.2) cannot be reached on TCP port 7777"));
  host.add_links({"node1", "node2"});
  EXPECT_TRUE((check(), ready)) << "members are already connected and are not probed";
}

TEST_F(CheckTest, ChecksOtherNodesOverSsh) {
  EXPECT_THAT(check(true), HasSubstr("network, mount (on /mnt), progress\nnode2: ready: all\n"));
  EXPECT_TRUE(ready);
  EXPECT_THAT(host.calls.back(), HasSubstr("root@node2 "));
  EXPECT_THAT(host.calls.back(), testing::EndsWith(std::string("--uuid ") + kUuid))
      << "the device may have a different path on the other node";
  options.device = "/dev/shared0";
  host.command_results["ssh"] = {1,
                                 "node2: MISSING volume: /dev/shared0 is not a block device on this node\n"};
  EXPECT_THAT(check(true), HasSubstr("node2: MISSING volume"));
  EXPECT_FALSE(ready);
  EXPECT_THAT(host.calls.back(), testing::EndsWith(" '/dev/shared0'"));
}

TEST_F(CheckTest, ReportsAnSshFailure) {
  host.command_results["ssh"] = {255, "root@node2: Permission denied (publickey)."};
  EXPECT_THAT(check(true),
              HasSubstr("node2: MISSING ssh: cannot run the check remotely: root@node2: Permission denied"));
  EXPECT_FALSE(ready);
}

TEST(ConnectError, RefusedConnectionCountsAsReachable) {
  EXPECT_EQ(connect_error("127.0.0.1", 1), "") << "a refused connection shows that the host is reachable";
  EXPECT_EQ(connect_error("", 7777), "no IPv4 address");
}

TEST_F(CheckTest, IsNotReadyBeforeTheVolumeIsMounted) {
  host.mounts.clear();
  EXPECT_THAT(check(), HasSubstr("MISSING mount: /dev/sda is not mounted\n    mount -t o2member"));
  EXPECT_FALSE(ready);
  crm.resources = clone_xml("shared", "/dev/shared0", "/mnt");
  crm.fail("shared_start", "injected error");
  EXPECT_THAT(check(),
              HasSubstr("injected error\n    crm_resource --cleanup --resource shared --node node1"));
}

TEST_F(CheckTest, ListsProcessesThatUseTheVolume) {
  host.add_process(10, "bash");
  host.add_link("/proc/10/cwd", "/mnt/home");
  EXPECT_THAT(check(), HasSubstr("mount (on /mnt, used by bash (pid 10))"));
}

TEST_F(CheckTest, ReportsHungConnectionDiskAndWatch) {
  host.add_links({"node1", "node2"});
  host.set_connections({{3, 6}});
  host.disk_hangs = true;
  crm.running = false;
  host.files["/run/o2member/watch.health"] = "look 0\n";
  host.pause(std::chrono::seconds(61));
  for (const char* text : {"no working connection to node2", "of /mnt does not answer", "watch` hangs"})
    EXPECT_THAT(check(), HasSubstr(text));
}

TEST_F(CheckTest, ReportsASnapshotWithTheSameUuid) {
  host.devices["/dev/sda"] += 16;
  EXPECT_THAT(check(), HasSubstr("tunefs.ocfs2 --cloned-volume"));
}

TEST_F(CheckTest, RecommendsNoQuorumPolicyFreeze) {
  crm.policy = "stop";
  EXPECT_THAT(check(), HasSubstr("no-quorum-policy --update freeze"));
}

}  // namespace
}  // namespace o2member
