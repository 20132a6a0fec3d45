// SPDX-License-Identifier: GPL-2.0-or-later
#include "test/fake_crm.h"

namespace o2member {
namespace {

/// A clone that the administrator has configured is running on this node.
class MountHelperUmount : public MountHelperTest {
 protected:
  MountHelperUmount() {
    crm.resources = clone_xml("vol", "/dev/shared0", "/mnt");
    simulate_agent();
    mount_as_agent();
  }
  void expect_untouched() {
    EXPECT_TRUE(host.mounted("/mnt"));
    EXPECT_TRUE(crm.attributes.empty());
    EXPECT_EQ(crm.constraints, "");
  }
};

TEST_F(MountHelperUmount, StopsTheResourceOnThisNode) {
  EXPECT_EQ(umount(), "");
  EXPECT_EQ(status, 0);
  EXPECT_EQ(crm.attributes["o2member-vol-clone"], "unmounted");
  EXPECT_THAT(crm.constraints, HasSubstr("operation=\"eq\" value=\"unmounted\""));
}

TEST_F(MountHelperUmount, HoldsTheLockThatMonitorChecks) {
  const auto stops = crm.on_attribute;
  crm.on_attribute = [&](const std::string& name, const std::string& value) {
    EXPECT_FALSE(host.mounted("/mnt"));
    EXPECT_TRUE(host.held_locks.contains(StateFile::umount_lock_name("/mnt")));
    stops(name, value);
  };
  EXPECT_EQ(umount(), "");
  EXPECT_TRUE(host.held_locks.empty());
}

TEST_F(MountHelperUmount, CreatesTheConstraintOnceBeforeSettingTheAttribute) {
  const auto stops = crm.on_attribute;
  crm.on_attribute = [&](const std::string& name, const std::string& value) {
    EXPECT_NE(crm.constraints, "");
    stops(name, value);
  };
  EXPECT_EQ(umount(), "");
  EXPECT_EQ(mount(), "");
  const std::string constraints = crm.constraints;
  EXPECT_EQ(umount(), "");
  EXPECT_EQ(crm.constraints, constraints);
}

TEST_F(MountHelperUmount, BusyVolumeFailsBeforeTheStopIsRequested) {
  host.busy = {"/mnt"};
  EXPECT_EQ(umount(), "umount: /mnt: target is busy.");
  EXPECT_TRUE(host.mounted("/mnt"));
  EXPECT_TRUE(crm.attributes.empty()) << "a failed stop would get this node fenced";
  EXPECT_EQ(crm.constraints, "") << "the constraint is removed again";
}

TEST_F(MountHelperUmount, RefusesWhileTheDiskHangs) {
  host.disk_hangs = true;
  EXPECT_THAT(umount(), HasSubstr("does not answer: restore the disk, or fence this node"));
  expect_untouched();
}

TEST_F(MountHelperUmount, SubmountsRequireForce) {
  host.mounts.push_back({"0:50", "/mnt/a", "tmpfs", "tmpfs", "rw"});
  EXPECT_EQ(umount(), "/mnt is in use by file systems mounted at /mnt/a: umount -f stops these too");
  expect_untouched();
  EXPECT_EQ(umount({.target = "/mnt", .force = true}), "");
  EXPECT_FALSE(host.mounted("/mnt"));
  EXPECT_THAT(host.calls_text(), Not(HasSubstr("umount")))
      << "with -f the resource agent does all unmounting";
}

TEST_F(MountHelperUmount, NfsExportsRequireForce) {
  host.files["/var/lib/nfs/etab"] = "/mnt/a\tclient.example(rw)\n/mntx\t*(ro)\n";
  EXPECT_EQ(umount(), "/mnt is exported to client.example: umount -f stops these too");
  expect_untouched();
  EXPECT_EQ(umount({.target = "/mnt", .force = true}), "");
}

TEST_F(MountHelperUmount, DependentResourcesRequireForce) {
  crm.simulated =
      "<rsc_action action=\"stop\" resource=\"vol:0\" node=\"node1\"/>"
      "<rsc_action action=\"stop\" resource=\"web\" node=\"node1\"/>"
      "<rsc_action action=\"move\" resource=\"db\" source=\"node1\" dest=\"node2\"/>"
      "<rsc_action action=\"stop\" resource=\"elsewhere\" node=\"node2\"/>"
      "<rsc_action action=\"start\" resource=\"comes\" node=\"node1\"/>"
      "<rsc_action resource=\"late\" op=\"stop\" node=\"node1\"/>";
  EXPECT_EQ(umount(), "/mnt is needed here by db, web: umount -f stops these too");
  EXPECT_THAT(crm.simulated_cib, HasSubstr("rsc=\"vol-clone\" node=\"node1\" score=\"-INFINITY\""));
  EXPECT_TRUE(Xml(crm.simulated_cib));
  EXPECT_FALSE(host.files.contains("/run/o2member/vol-clone.question"));
  expect_untouched();
  EXPECT_EQ(umount({.target = "/mnt", .force = true}), "");
  EXPECT_EQ(crm.attributes["o2member-vol-clone"], "unmounted");
}

TEST_F(MountHelperUmount, WaitsUntilTheAgentHasStopped) {
  crm.on_attribute = nullptr;
  int pauses = 0;
  host.on_pause = [&] {
    if (++pauses == 30) StateFile::remove(host, "/mnt");
  };
  EXPECT_EQ(umount(), "");
  EXPECT_EQ(pauses, 30);
}

TEST_F(MountHelperUmount, ReportsAFailedStop) {
  crm.on_attribute = [&](const std::string&, const std::string&) {
    crm.fail("vol_monitor", "missed it", 1);
    crm.fail("vol_stop", "stop: it hangs", 2);
  };
  EXPECT_EQ(umount(),
            "vol-clone could not be stopped on node1, which may be fenced as a result: stop: it hangs");
}

TEST_F(MountHelperUmount, CleansUpAMonitorFailureCausedByTheUmount) {
  const auto stops = crm.on_attribute;
  crm.on_attribute = [&](const std::string& name, const std::string& value) {
    crm.fail("vol_monitor", "not running");
    stops(name, value);
  };
  EXPECT_EQ(umount(), "");
  EXPECT_THAT(crm.failures, IsEmpty());
}

TEST_F(MountHelperUmount, UnmountsAnUnmanagedVolumeDirectly) {
  host.add_mount("/srv", "/dev/shared0");
  EXPECT_EQ(umount({.target = "/srv"}), "");
  EXPECT_EQ(status, 0);
  EXPECT_FALSE(host.mounted("/srv"));
  EXPECT_EQ(umount({.target = "/none", .lazy = true, .read_only = true}), "");
  EXPECT_EQ(status, 127);
  EXPECT_THAT(host.calls_text(), testing::EndsWith("umount /srv, umount -i -l -r /none"));
  crm.running = false;
  host.add_mount("/srv", "/dev/shared0");
  EXPECT_EQ(umount({.target = "/srv"}), "");
  EXPECT_EQ(status, 0);
  expect_untouched();
}

TEST_F(MountHelperUmount, UnmountsDirectlyIfTheResourceWasDeleted) {
  crm.resources = "";
  EXPECT_EQ(umount(), "");
  EXPECT_FALSE(host.mounted("/mnt"));
  EXPECT_THAT(host.log_text(), HasSubstr("Pacemaker no longer has a resource for /mnt"));
}

TEST_F(MountHelperUmount, SuggestsADirectUmountWithoutPacemaker) {
  crm.running = false;
  EXPECT_EQ(
      umount(),
      "this operation needs Pacemaker, which does not run here; umount -i /mnt unmounts without Pacemaker, but this node then stays a member of the volume");
  expect_untouched();
}

TEST_F(MountHelperUmount, FailsImmediatelyIfPacemakerCannotStopResources) {
  crm.quorum = "false";
  EXPECT_THAT(umount(), StartsWith("there is no quorum: vol-clone cannot be stopped here; umount -i /mnt"));
  expect_untouched();
}

TEST_F(MountHelperUmount, RefusesLazyUmount) {
  EXPECT_THAT(umount({.target = "/mnt", .lazy = true}), HasSubstr("-l is not supported"));
  expect_untouched();
}

TEST_F(MountHelperUmount, AcceptsTheDeviceAsTarget) {
  EXPECT_EQ(umount({.target = "/dev/sda"}), "");
  EXPECT_EQ(crm.attributes["o2member-vol-clone"], "unmounted");
}

// These arguments are the ones that mount(8) and umount(8) 2.38 pass to their helpers.
TEST(MountArguments, ParsesArgumentsPassedByMount) {
  const auto request = parse_mount_request({"/dev/sda", "/mnt", "-v", "-o", "rw,noatime"});
  ASSERT_TRUE(request);
  EXPECT_EQ(request->device, "/dev/sda");
  EXPECT_EQ(request->directory, "/mnt");
  EXPECT_THAT(request->options, ElementsAre("rw", "noatime"));
  EXPECT_TRUE(request->verbose);
  EXPECT_FALSE(request->fake);
  const auto other = parse_mount_request({"-fn", "-oro", "--", "/dev/sda", "/mnt"});
  ASSERT_TRUE(other);
  EXPECT_TRUE(other->fake);
  EXPECT_THAT(other->options, ElementsAre("ro"));
  EXPECT_TRUE(
      parse_mount_request({"/dev/sda", "/mnt", "-N", "7", "-t", "o2member.x", "-s"})->other_namespace);
}

TEST(MountArguments, RejectsInvalidArguments) {
  EXPECT_FALSE(parse_mount_request({"/dev/sda"}));
  EXPECT_FALSE(parse_mount_request({"/dev/sda", "/mnt", "/srv"}));
  EXPECT_FALSE(parse_mount_request({"/dev/sda", "/mnt", "-o"}));
  EXPECT_FALSE(parse_mount_request({"/dev/sda", "/mnt", "-q"}));
}

TEST(UmountArguments, ParsesArgumentsPassedByUmount) {
  const auto request = parse_umount_request({"/mnt", "-n", "-l", "-f", "-v", "-r"});
  ASSERT_TRUE(request);
  EXPECT_EQ(request->target, "/mnt");
  EXPECT_TRUE(request->force && request->lazy && request->verbose && request->read_only);
  EXPECT_FALSE(parse_umount_request({"-f"}));
  EXPECT_FALSE(parse_umount_request({"/mnt", "-o", "x"}));
}

}  // namespace
}  // namespace o2member
