// SPDX-License-Identifier: GPL-2.0-or-later
#include "plain_mount.h"

#include "region.h"
#include "test/fake_crm.h"

namespace o2member {
namespace {

class PlainMountTest : public MountHelperTest {
 protected:
  PlainMountTest() { simulate_agent(); }
  /// Returns "original", "mounted", or the error.
  std::string plain_mount() {
    std::string result;
    const std::string error = error_of([&] {
      result =
          PlainMount(host, environment).run(request) == PlainMount::Result::mounted ? "mounted" : "original";
    });
    return error + result;
  }
  void start_watch(const std::string& volume) {
    host.add_process(9, "o2member");
    host.files["/proc/9/cmdline"] =
        replaced("/usr/sbin/o2member watch --volume " + volume + " ", " ", std::string_view("\0", 1));
  }
  void set_unit(const std::string& unit, const std::string& state) {
    host.command_results["systemctl show --property=ActiveState,Job " + unit] = {0, state};
  }
  /// Returns the machine to its state at boot, before any cluster software has run.
  void forget_cluster() {
    host.forget_cluster("lab");
    host.files[kHeartbeatModePath] = "disk\n";
  }
  void after(Milliseconds delay, const std::function<void()>& event) {
    host.on_pause = [this, event, at = host.now() + delay] {
      if (host.now() >= at) event();
    };
  }

  MountRequest request{.device = "/dev/sda", .directory = "/mnt", .options = {"rw", "_netdev"}};
  Environment environment;
};

TEST_F(PlainMountTest, AsksPacemakerIfThisNodeIsNoMember) {
  EXPECT_EQ(plain_mount(), "mounted");
  EXPECT_EQ(crm.attributes["o2member-" + id], "mounted");
}

TEST_F(PlainMountTest, AMemberMountsDirectly) {
  host.add_links({"node1"});
  EXPECT_EQ(plain_mount(), "original");
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(PlainMountTest, AResourceAgentNeverWaitsForPacemaker) {
  environment["OCF_RESOURCE_INSTANCE"] = "fs";
  EXPECT_EQ(plain_mount(), "original");
  EXPECT_EQ(crm.resources, "");
}

TEST_F(PlainMountTest, LeavesDiskHeartbeatAlone) {
  host.files[kHeartbeatModePath] = "disk\n";
  EXPECT_EQ(plain_mount(), "original");
  forget_cluster();
  host.files["/etc/default/o2cb"] = "# comment\r\nO2CB_ENABLED=\"true\"\r\n";
  EXPECT_EQ(plain_mount(), "original");
  EXPECT_EQ(host.calls_text(), "");
  host.files["/etc/default/o2cb"] = "O2CB_ENABLED=false\n";
  host.files.erase(kHeartbeatModePath);
  EXPECT_EQ(plain_mount(), "original") << "the stock modules have no user mode";
  EXPECT_EQ(crm.resources, "");
}

TEST_F(PlainMountTest, LeavesOtherVolumesAndRequestsAlone) {
  for (const Superblock& block :
       {Superblock{.incompat = 0x8}, Superblock{.stack = "pcmk"}, Superblock{.stack_flags = 1}}) {
    host.superblocks["/dev/sda"] = block.bytes();
    EXPECT_EQ(plain_mount(), "original");
  }
  host.superblocks["/dev/sda"] = Superblock{}.bytes();
  host.files["/sys/dev/block/8:0/ro"] = "1\n";
  EXPECT_EQ(plain_mount(), "original");
  host.files["/sys/dev/block/8:0/ro"] = "0\n";
  request.options = {"remount", "ro"};
  EXPECT_EQ(plain_mount(), "original");
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(PlainMountTest, DoesNotWaitWithoutAClusterManager) {
  crm.running = false;
  set_unit("pacemaker.service", "ActiveState=inactive\nJob=\n");
  EXPECT_EQ(plain_mount(), "original");
  EXPECT_EQ(host.now(), Clock::time_point{});
}

TEST_F(PlainMountTest, WaitsAtBootUntilPacemakerHasQuorum) {
  forget_cluster();
  crm.running = false;
  crm.quorum = "false";
  set_unit("pacemaker.service", "ActiveState=inactive\nJob=81\n");
  host.on_pause = [&] {
    crm.running = host.now() >= Clock::time_point(seconds(20));
    if (host.now() >= Clock::time_point(seconds(40))) crm.quorum = "true";
  };
  EXPECT_EQ(plain_mount(), "mounted");
  EXPECT_EQ(host.log_text(),
            "the mount is waiting, because Pacemaker has not started\n"
            "the mount is waiting, because there is no quorum");
}

TEST_F(PlainMountTest, WaitsWhileThisNodeJoins) {
  const std::string joined = crm.nodes;
  crm.nodes = R"(<node name="node1" online="true" standby="true" pending="true"/>)";
  after(seconds(5), [&] { crm.nodes = joined; });
  EXPECT_EQ(plain_mount(), "mounted");
}

TEST_F(PlainMountTest, SucceedsIfPacemakerHasMountedMeanwhile) {
  crm.quorum = "false";
  after(seconds(5), [&] {
    crm.quorum = "true";
    mount_as_agent();
  });
  EXPECT_EQ(plain_mount(), "mounted");
}

TEST_F(PlainMountTest, WaitsUntilTheWatchHasMadeThisNodeAMember) {
  for (const char* volume : {"/dev/shared0", kUuid}) {
    host.remove_file(std::string(kRoot) + "/lab/heartbeat/" + kUuid + "/node1");
    start_watch(volume);
    after(seconds(30), [&] { host.add_links({"node1"}); });
    EXPECT_EQ(plain_mount(), "original");
    EXPECT_TRUE(host.members().contains("node1"));
  }
  EXPECT_EQ(crm.resources, "");
}

TEST_F(PlainMountTest, WaitsAtBootForTheServiceOfTheWatch) {
  crm.running = false;
  set_unit("o2member-watch.service", "ActiveState=inactive\nJob=80\n");
  after(seconds(30), [&] { start_watch("/dev/shared0"); });
  EXPECT_THAT(plain_mount(),
              HasSubstr("/dev/sda is not mounted after 600 s, because `o2member watch` has not"));
}

TEST_F(PlainMountTest, DoesNotWaitForAWatchOfOtherVolumes) {
  crm.running = false;
  start_watch("/dev/other");
  set_unit("o2member-watch.service", "ActiveState=active\nJob=\n");
  EXPECT_EQ(plain_mount(), "original");
  EXPECT_EQ(host.now(), Clock::time_point{});
}

}  // namespace
}  // namespace o2member
