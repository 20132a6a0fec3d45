// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/manual/lab_state.h"

#include <gtest/gtest.h>

namespace o2lab::lab_state_test {

TEST(LabState, OnlyClusterFileSystemsCountAsMounts) {
  const std::vector<NodeMount> mounts = parse_cluster_mounts(
      "/dev/vda / erofs ro,relatime 0 0\n"
      "ocfs2_dlmfs /dlm ocfs2_dlmfs rw 0 0\n"
      "/dev/sda /mnt ocfs2 rw,errors=remount-ro 0 0\n"
      "/dev/sdb /mnt2 gfs2 ro,relatime 0 0\n"
      "cut short\n");
  ASSERT_EQ(mounts.size(), 2U);
  EXPECT_EQ(mounts[0].device, "/dev/sda");
  EXPECT_EQ(mounts[0].directory, "/mnt");
  EXPECT_FALSE(mounts[0].read_only);
  EXPECT_EQ(mounts[1].type, "gfs2");
  EXPECT_TRUE(mounts[1].read_only);
}

}  // namespace o2lab::lab_state_test
