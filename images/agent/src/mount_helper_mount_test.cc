// SPDX-License-Identifier: GPL-2.0-or-later
#include <sys/sysmacros.h>

#include "test/fake_crm.h"

namespace o2member {
namespace {

using MountHelperMount = MountHelperTest;

TEST_F(MountHelperMount, StartsAnExistingResourceOnThisNode) {
  crm.resources = clone_xml("vol", "/dev/shared0", "/mnt/");
  simulate_agent();
  EXPECT_EQ(mount(), "");
  EXPECT_EQ(crm.attributes, (std::map<std::string, std::string>{{"o2member-vol-clone", "mounted"}}));
  EXPECT_EQ(crm.constraints, "") << "the placement of an administrator's clone is not changed";
  EXPECT_THAT(host.calls_text(), Not(HasSubstr("mount -"))) << "only the resource agent runs mount";
}

TEST_F(MountHelperMount, CreatesAResourceThatRunsOnlyOnThisNode) {
  simulate_agent();
  std::string cib_at_request;
  const auto mounts = crm.on_attribute;
  crm.on_attribute = [&](const std::string& name, const std::string& value) {
    cib_at_request = crm.cib();
    mounts(name, value);
  };
  EXPECT_EQ(mount(), "");
  const auto volumes = managed_volumes(Xml(cib_at_request));
  ASSERT_EQ(volumes.size(), 1U) << cib_at_request;
  EXPECT_EQ(volumes[0].id, id);
  EXPECT_EQ(volumes[0].device, "/dev/shared0") << "the kernel's device name may differ between nodes";
  EXPECT_EQ(volumes[0].directory, "/mnt");
  EXPECT_EQ(volumes[0].options, "");
  EXPECT_TRUE(volumes[0].has_location_constraint);
  EXPECT_THAT(cib_at_request, Not(HasSubstr("target-role"))) << "the resource was left stopped";
  EXPECT_THAT(crm.constraints, HasSubstr("operation=\"not_defined\""));
  EXPECT_EQ(crm.attributes["o2member-" + id], "mounted");
}

TEST_F(MountHelperMount, EverywhereOptionRemovesTheConstraint) {
  simulate_agent();
  EXPECT_EQ(mount({.device = "/dev/sda", .directory = "/mnt", .options = {"rw", "everywhere"}}), "");
  EXPECT_EQ(crm.constraints, "") << "the clone runs on all nodes, also after a reboot";
  const std::string made = crm.resources;
  EXPECT_THAT(made, HasSubstr("name=\"options\" value=\"\""))
      << "'everywhere' must not be passed to the kernel";
  EXPECT_THAT(made, Not(HasSubstr("target-role")));
}

TEST_F(MountHelperMount, NewResourceIsStoppedUntilItsConstraintExists) {
  simulate_agent();
  const auto pacemaker = host.on_run;
  host.on_run = [&](const Argv& argv) {
    const auto answer = pacemaker(argv);
    if (!crm.resources.empty() && crm.constraints.empty()) {
      EXPECT_THAT(crm.resources, HasSubstr("name=\"target-role\" value=\"Stopped\""));
    }
    return answer;
  };
  EXPECT_EQ(mount(), "");
}

TEST_F(MountHelperMount, UsesAResourceThatAnotherNodeCreatedConcurrently) {
  simulate_agent();
  const auto pacemaker = host.on_run;
  std::string first;
  host.on_run = [&](const Argv& argv) {
    // Another node creates the clone between this node's query and its own create.
    if (first.empty() && argv[0] == "cibadmin" && argv[1] == "--create") {
      first = "made";
      pacemaker(argv);
    }
    return pacemaker(argv);
  };
  EXPECT_EQ(mount(), "");
  EXPECT_EQ(managed_volumes(Xml(crm.cib())).size(), 1U);
  EXPECT_THAT(crm.resources, Not(HasSubstr("target-role")));
}

TEST_F(MountHelperMount, CompletesAHalfCreatedResource) {
  simulate_agent();
  EXPECT_EQ(mount(), "");
  const std::string made = crm.resources;
  stop_as_agent();
  crm.constraints.clear();
  crm.resources.insert(crm.resources.find('>') + 1,
                       "<meta_attributes id=\"" + id + "-making\"><nvpair id=\"" + id +
                           "-making-stopped\" name=\"target-role\" value=\"Stopped\"/></meta_attributes>");
  EXPECT_EQ(mount(), "");
  EXPECT_EQ(crm.resources, made);
  EXPECT_THAT(crm.constraints, HasSubstr("not_defined"));
}

TEST_F(MountHelperMount, PrefersTheTemplateInEtc) {
  simulate_agent();
  host.files["/etc/o2member/volume.xml"] = clone_xml("@ID@", "@DEVICE@", "@DIRECTORY@");
  EXPECT_THAT(mount(), HasSubstr("/etc/o2member/volume.xml must contain one clone with the id @ID@"));
  EXPECT_EQ(crm.resources, "");
  std::string& text = host.files["/etc/o2member/volume.xml"];
  text = host.files["/usr/share/o2member/volume.xml"];
  text.insert(text.find("<primitive"), "<meta_attributes id=\"@ID@-meta\"/>");
  EXPECT_EQ(mount(), "");
  EXPECT_THAT(crm.resources, HasSubstr("<meta_attributes id=\"" + id + "-meta\"/>"));
}

TEST_F(MountHelperMount, CopiesMountOptionsIntoTheResource) {
  simulate_agent();
  EXPECT_EQ(
      mount({.device = "/dev/sda", .directory = "/mnt", .options = {"rw", "noatime", "x-a", "_netdev"}}), "");
  EXPECT_EQ(managed_volumes(Xml(crm.cib())).at(0).options, "noatime");
}

TEST_F(MountHelperMount, RefusesDirectoryOrOptionsThatDifferFromTheResource) {
  crm.resources = clone_xml("vol", "/dev/shared0", "/srv", "noatime");
  EXPECT_EQ(mount(), "vol-clone mounts /dev/sda on /srv, not on /mnt");
  host.add_directory("/srv");
  EXPECT_EQ(mount({.device = "/dev/sda", .directory = "/srv", .options = {"rw", "ro"}}),
            "vol-clone mounts /dev/sda with the options noatime, not with ro");
  EXPECT_TRUE(crm.attributes.empty());
}

TEST_F(MountHelperMount, ADirectoryOfAnotherVolumeIsRefused) {
  crm.resources = clone_xml("other", "/dev/shared1", "/mnt");
  EXPECT_EQ(mount(), "/mnt is already used by resource other-clone for /dev/shared1");
  EXPECT_THAT(crm.resources, Not(HasSubstr(kUuid)));
}

TEST_F(MountHelperMount, RecognizesAnotherPathToTheVolumeByUuid) {
  host.add_disk("/dev/path2", makedev(8, 16));
  crm.resources = clone_xml("vol", "/dev/path2", "/srv");
  EXPECT_EQ(mount(), "vol-clone mounts /dev/sda on /srv, not on /mnt");
}

TEST_F(MountHelperMount, RefusesAResourceThatIsNotAClone) {
  const std::string clone = clone_xml("vol", "/dev/shared0", "/mnt");
  const size_t begin = clone.find("<primitive");
  crm.resources = clone.substr(begin, clone.find("</clone>") - begin);
  EXPECT_THAT(mount(), StartsWith("vol is not a clone"));
}

TEST_F(MountHelperMount, ReportsAFailedStartAndWithdrawsTheRequest) {
  crm.resources = clone_xml("vol", "/dev/shared0", "/mnt");
  crm.attributes["o2member-vol-clone"] = "unmounted";
  crm.on_attribute = [&](const std::string&, const std::string& value) {
    if (value == "mounted") crm.fail("vol_start", "start: node2 could not be linked");
  };
  EXPECT_EQ(mount(), "vol-clone could not be started on node1: start: node2 could not be linked");
  EXPECT_EQ(crm.attributes["o2member-vol-clone"], "unmounted");
}

TEST_F(MountHelperMount, CleansUpAndIgnoresAnOlderFailure) {
  crm.resources = clone_xml("vol", "/dev/shared0", "/mnt");
  crm.fail("vol_start", "long ago");
  crm.fail("volume2_start", "of another resource");
  host.on_pause = [&] {
    // The old failure stays visible for a while after the cleanup.
    if (crm.attributes.contains("o2member-vol-clone") && host.now() > Clock::time_point(Milliseconds(5000)))
      mount_as_agent();
  };
  host.intercept([](const Argv& argv) {
    return argv[0] == "crm_resource" ? FakeHost::MaybeResult({0, ""}) : std::nullopt;
  });
  EXPECT_EQ(mount(), "");
  EXPECT_THAT(host.calls_text(), HasSubstr("crm_resource --cleanup --resource vol --node node1"));
}

TEST_F(MountHelperMount, TimesOutAndWithdrawsTheRequest) {
  crm.resources = clone_xml("vol", "/dev/shared0", "/mnt");
  EXPECT_THAT(mount(), HasSubstr("is not mounted after 600 s"));
  EXPECT_TRUE(crm.attributes.empty()) << "a remaining request would mount the volume at some later time";
}

TEST_F(MountHelperMount, KeepsWaitingAfterAFailedStatusQuery) {
  crm.resources = clone_xml("vol", "/dev/shared0", "/mnt");
  host.intercept([&, polls = 0](const Argv& argv) mutable {
    const bool fails = argv[0] == "crm_mon" && ++polls == 2;
    if (polls > 2) mount_as_agent();
    return fails ? FakeHost::MaybeResult({102, "Connection refused"}) : std::nullopt;
  });
  EXPECT_EQ(mount(), "");
  EXPECT_EQ(crm.attributes["o2member-vol-clone"], "mounted");
}

TEST_F(MountHelperMount, FailsImmediatelyIfPacemakerCannotStartResources) {
  crm.resources = clone_xml("vol", "/dev/shared0", "/mnt");
  crm.quorum = "false";
  EXPECT_THAT(mount(), StartsWith("there is no quorum: "));
  crm.quorum = "true";
  crm.nodes = "<node name=\"node1\" online=\"true\" standby=\"true\"/>";
  EXPECT_THAT(mount(), StartsWith("node1 is in standby: "));
  crm.nodes = "<node name=\"node10\" online=\"true\" standby=\"false\"/>";
  EXPECT_THAT(mount(), StartsWith("Pacemaker does not know node1: "));
  EXPECT_TRUE(crm.attributes.empty());
}

TEST_F(MountHelperMount, SuggestsADirectMountWithoutPacemaker) {
  crm.running = false;
  EXPECT_EQ(
      mount(),
      "this operation needs Pacemaker, which does not run here; mount -t ocfs2 /dev/sda /mnt mounts without Pacemaker");
}

TEST_F(MountHelperMount, RefusesInvalidRequestsBeforeQueryingPacemaker) {
  EXPECT_EQ(mount({.device = "/dev/none", .directory = "/mnt", .options = {}}),
            "/dev/none is not a block device on this machine");
  host.superblocks["/dev/sda"] = std::string(512, '\0');
  EXPECT_EQ(mount(), "no OCFS2 volume can be read from /dev/sda");
  host.superblocks["/dev/sda"] = Superblock{.incompat = 0x4008}.bytes();
  EXPECT_THAT(mount(), HasSubstr("was formatted for a single node"));
  host.superblocks["/dev/sda"] = Superblock().bytes();
  EXPECT_EQ(mount({.device = "/dev/sda", .directory = "/none", .options = {}}),
            "mount point /none does not exist");
  EXPECT_THAT(mount({.device = "/dev/sda", .directory = "/mnt", .options = {"remount"}}),
              HasSubstr("mount -i -o remount"));
  mount_as_agent();
  EXPECT_EQ(mount(), "/dev/sda is already mounted on /mnt");
  EXPECT_EQ(crm.resources + host.calls_text(), "");
}

TEST_F(MountHelperMount, AFakeMountChangesNothing) {
  EXPECT_EQ(mount({.device = "/dev/sda", .directory = "/mnt", .options = {}, .fake = true}), "");
  EXPECT_EQ(crm.resources + crm.constraints, "");
  EXPECT_TRUE(crm.attributes.empty());
}

TEST_F(MountHelperTest, PrefersTheWwnPathOverTheUuidPath) {
  simulate_agent();
  host.add_directory("/dev/disk/by-id");
  for (const std::string name : {"by-uuid/01234567-89ab-cdef-0123-456789abcdef", "by-id/dm-name-mpatha",
                                 "by-id/scsi-0QEMU", "by-id/wwn-0x6"}) {
    host.add_link("/dev/disk/" + name, "../../sda");
    host.devices["/dev/disk/" + name] = host.devices["/dev/sda"];
  }
  EXPECT_EQ(mount(), "");
  EXPECT_THAT(crm.resources, HasSubstr("/dev/disk/by-id/wwn-0x6"));
}

}  // namespace
}  // namespace o2member
