// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/volume_fit.h"

#include <gmock/gmock.h>

#include "base/refusal_for_test.h"
#include "cluster/requirements_text.h"
#include "stack/mkfs_command.h"

namespace o2lab {
namespace volume_fit_test {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

Topology fitted(const std::string& format, const std::string& mount = "rw", Topology topology = {},
                const VolumeUse& use = {2}) {
  EXPECT_EQ(format_error(format), "");
  topology.format = format;
  EXPECT_EQ(find_requirement_key("Mount")->parse(mount, topology.requirements), "");
  fit_cluster_to_volumes(topology, use);
  return topology;
}

std::string command_for(const std::string& format) {
  return ocfs2_mkfs_command(fitted(format), 0);
}

Topology gfs2_topology() {
  Topology topology;
  topology.stack = "dlm";
  topology.file_system = "gfs2";
  return topology;
}

TEST(PastedMkfs, DefaultsYieldToTheOptions) {
  EXPECT_EQ(
      command_for(""),
      "mkfs.ocfs2 -q -F -b 4096 -C 4096 -J size=8M -N 4 -L volume0 --cluster-stack=o2cb --cluster-name=lab  /dev/shared0");
  EXPECT_THAT(command_for("--cluster-size 1M"), AllOf(HasSubstr("-J size=16M"), Not(HasSubstr("-C 4096"))));
  EXPECT_THAT(command_for("-T vmstore"), AllOf(Not(HasSubstr("-J")), Not(HasSubstr("-C"))));
  EXPECT_THAT(command_for("--fs-feature-level=max-compat"), Not(HasSubstr("--cluster")));
  EXPECT_THAT(ocfs2_mkfs_command(fitted("-M local", "rw", {}, {1}), 0), Not(HasSubstr("--cluster")));
  EXPECT_EQ(fitted("-T vmstore").disk_size, 2ULL << 30);
  EXPECT_EQ(fitted("-N16 -J size=268435456").disk_size, (4096ULL + 512) << 20);
  EXPECT_EQ(fitted("-N 8").disk_size, Topology().disk_size);
  Topology sized;
  sized.require({.disk_size = 512 << 20});
  EXPECT_EQ(fitted("-T mail", "rw", sized).disk_size, 512ULL << 20);
}

TEST(PastedMkfs, WholeCommandsLoseOnlyTheirDevice) {
  for (const char* line : {"mkfs.ocfs2 -L 'a $b' -N 2 /dev/sdb1",
                           "[root@db1 ~]# yes | sudo /sbin/mkfs.ocfs2 --label='a $b' -N2 $DEV",
                           "mkfs -t ocfs2 /dev/sdb \u2013label \u2018a $b\u2019 \\ \u2013N\u00a02"})
    EXPECT_EQ(command_for(line), "mkfs.ocfs2 -q -F -b 4096 -C 4096 -J size=8M -L 'a $b' -N 2 /dev/shared0");
  EXPECT_THAT(command_for("mkfs.ocfs2 /dev/sdb 50000"), EndsWith("/dev/shared0 50000"));
  EXPECT_THAT(command_for("--fs-features sparse,strict-journal-super,xattr"),
              HasSubstr("--fs-features=sparse,xattr,nobackup-super,nounwritten,"));
  EXPECT_THAT(command_for("--fs-features=usrquota,xattr --fs-features=noxattr"),
              EndsWith("=usrquota,noxattr /dev/shared0"));
  for (const char* bad : {"-L $(reboot)", "-L \"`x`\"", "-b 1024; reboot", "-L 'a", "-N", "-N 4 8", "big"})
    EXPECT_NE(format_error(bad), "") << bad;
}

TEST(PastedMkfs, ClusterFollowsTheVolume) {
  const Topology global = fitted("--cluster-stack=o2cb --cluster-name=prod --global-heartbeat");
  EXPECT_EQ(global.cluster, "prod");
  EXPECT_EQ(global.requirements.heartbeat, "global");
  EXPECT_EQ(fitted("--cluster-name=other", "rw", {}, {2, 1, Ready::configured}).cluster, "lab");
  const Topology gfs2 = fitted("mkfs.gfs2 -j2 -t my-ha:web /dev/vg/lv", "rw", gfs2_topology());
  EXPECT_EQ(gfs2_name_of(gfs2, 0), "web");
  EXPECT_EQ(gfs2_mkfs_command(gfs2, 1),
            "mkfs.gfs2 -q -O -K -p lock_dlm -t my-ha:volume1 -J 8 -j 2 /dev/shared1");
}

TEST(PastedMkfs, Gfs2JournalsTakeAtMostHalfOfTheDisk) {
  const auto mebibytes = [](const char* format) {
    return fitted(format, "rw", gfs2_topology()).disk_size >> 20;
  };
  EXPECT_EQ(mebibytes("-j 2 -J 128"), 512U);
  EXPECT_EQ(mebibytes("-j 3 -J 128"), 800U);
  EXPECT_EQ(mebibytes("-j 3 -J 128MB"), 800U);
  EXPECT_EQ(mebibytes("-j 32 -J 32"), 2080U);
  EXPECT_EQ(mebibytes("-j 8 -c 64"), 1184U);
  EXPECT_THAT(mkfs_error_text("gfs2 will not fit on this device.\nMaximum size"), HasSubstr("DiskSize"));
  EXPECT_EQ(mkfs_error_text("bad journal size\nusage"), "bad journal size");
}

TEST(PastedMkfs, ContradictionsAreRefused) {
  const auto error = [](const char* format, const char* mount = "rw") {
    return input_error_of([&] { fitted(format, mount); });
  };
  EXPECT_THAT(error("-N 1"), HasSubstr("only 1 of the 2 nodes"));
  EXPECT_THAT(error("--dry-run"), HasSubstr("nothing to mount"));
  EXPECT_THAT(error("mkfs.gfs2 /dev/sdb"), HasSubstr("the volume is gfs2"));
  EXPECT_THAT(error("--cluster-stack=pcmk"), HasSubstr("belongs to the stack pcmk"));
  EXPECT_THAT(error("--cluster-name='a;b'"), HasSubstr("is not 1 to 32 letters"));
  EXPECT_THAT(error("--global-heartbeat", "heartbeat=local"), HasSubstr("use one mode"));
}

TEST(PastedMount, EveryFormGivesTheSameOptions) {
  for (const char* line :
       {"noatime, localflocks", "-o noatime, localflocks", "(noatime,localflocks)",
        "UUID=12-34\t/srv\tocfs2\tnofail,noatime,x-systemd.requires=dev-a\\x2db.device,localflocks 0 0",
        "/dev/sdb /srv ocfs2 seclabel,noatime,heartbeat=local,localflocks,, 0 0",
        "/dev/sdb on /mount type ocfs2 (noatime,localflocks)", "/srv /dev/sdb ocfs2 noatime,localflocks",
        "$ sudo mount -t ocfs2 -onoatime -L data /srv -o \"localflocks\""})
    EXPECT_EQ(fitted("", line).requirements.mount_options(), "noatime,localflocks") << line;
  EXPECT_THAT(ocfs2_mkfs_command(fitted("", "rw,heartbeat=global"), 0), HasSubstr("--global-heartbeat"));
  EXPECT_EQ(fitted("", "/dev/dm-2 /srv gfs2 rw,hostdata=jid=0 0 0", gfs2_topology())
                .requirements.mount_options("acl"),
            "acl,rw,noacl");
  Requirements scratch;
  for (const char* bad :
       {"the mount fails", "fails on ocfs2 only", "-o noatime data=writeback", "mount -o a;b /x /y", ""})
    EXPECT_NE(find_requirement_key("Mount")->parse(bad, scratch), "") << bad;
}

}  // namespace volume_fit_test
}  // namespace o2lab
