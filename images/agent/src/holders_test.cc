// SPDX-License-Identifier: GPL-2.0-or-later

#include "test/agent_fixture.h"

namespace o2member {
namespace {

/// A shell, a database and a loop device use the volume. Pids 40 and 50 have similar paths that are not on
/// the volume.
class BusyVolume : public AgentTest {
 protected:
  BusyVolume() {
    started_with({"node2"});
    host.busy = {"/mnt"};
    for (const int pid : {10, 20, 30, 40, 50}) host.add_process(pid, pid == 10 ? "bash" : "db");
    host.add_link("/proc/10/cwd", "/mnt");
    host.add_directory("/proc/20/fd");
    host.add_link("/proc/20/fd/3", "/mnt/table");
    host.files["/proc/30/maps"] = "7f00-7f10 rw-s 00000000 08:00 77   /mnt/index\n";
    host.add_link("/proc/40/cwd", "/mnt2");
    host.add_link("/proc/50/cwd", "/mnt");
    host.add_link("/proc/50/ns/mnt", "mnt:[2]");
    host.files["/proc/50/mountinfo"] = "1 1 8:0 / /data rw - ocfs2 /dev/shared0 rw\n";
    for (const char* path : {"/sys/block", "/sys/block/loop0"}) host.add_directory(path);
    host.files["/sys/block/loop0/loop/backing_file"] = "/mnt/image\n";
  }
};

TEST_F(BusyVolume, FailedStopListsHoldersAndKillsNone) {
  EXPECT_TRUE(
      exits_with("stop", Ocf::generic, "used by /dev/loop0, bash (pid 10), db (pid 20), db (pid 30) (see"));
  EXPECT_THAT(host.calls_text(), Not(HasSubstr("kill")));
}

TEST_F(BusyVolume, ForceUnmountSendsSigtermThenSigkill) {
  environment["OCF_RESKEY_force_unmount"] = "true";
  host.on_pause = [&] {
    if (host.calls_text().find("kill -9 10") != std::string::npos) host.busy.clear();
  };
  EXPECT_THAT(
      calls_of(run("stop")),
      StartsWith(
          "umount /mnt, kill -15 10, kill -15 20, kill -15 30, losetup --detach /dev/loop0, umount /mnt, umount"));
}

TEST_F(BusyVolume, MountInAnotherNamespaceFailsMonitorAndStop) {
  host.mounts.clear();
  host.domains = {kUuid};
  for (const char* action : {"monitor", "stop"}) {
    EXPECT_EQ(run(action), Ocf::generic);
    EXPECT_THAT(host.logged.back(), HasSubstr("/data in the mount namespace of pid 50"));
  }
}

TEST_F(BusyVolume, ForceUnmountKillsAProcessInAnotherNamespace) {
  environment["OCF_RESKEY_force_unmount"] = "true";
  host.busy.clear();
  host.domains = {kUuid};
  host.add_link("/proc/50/cwd", "/data");
  host.on_pause = [&] {
    if (host.calls.back() == "kill -9 50") host.domains.clear();
  };
  EXPECT_EQ(run("stop"), Ocf::success);
}

TEST_F(BusyVolume, ProbeIgnoresTheMountOfAnotherResource) {
  environment["OCF_RESKEY_directory"] = "/other";
  EXPECT_EQ(run("monitor"), Ocf::generic);
  environment["OCF_RESOURCE_INSTANCE"] = "second";
  EXPECT_EQ(run("monitor"), Ocf::not_running);
}

}  // namespace
}  // namespace o2member
