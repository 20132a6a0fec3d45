// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/user_image.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "base/refusal_for_test.h"
#include "judge/volume/image_baseline.h"

namespace o2lab {
namespace user_image_test {

using testing::HasSubstr;

struct UserImages : testing::Test {
  void SetUp() override {
    shell(
        "truncate -s 32M raw; mkfs.ocfs2 -q -F -b 1024 -C 4096 -N 2 -J size=4M --cluster-stack=o2cb "
        "--cluster-name=prod --global-heartbeat raw; o2image raw dump; o2image -r raw sparse");
  }
  void shell(const std::string& script) const {
    const ProgramResult result =
        run_program({"sh", "-ec", "PATH=$PATH:/usr/sbin:/sbin; cd \"$0\"; " + script, dir.path()},
                    Deadline::in_host_time(60s));
    EXPECT_TRUE(result.status.ok()) << script << ": " << result.out;
  }
  std::string error_after(const std::string& script) const {
    shell(script);
    return input_error_of(
        [&] { UserImage(dir.path() / "bad").copy_to(SharedDisk(dir.path() / "disk", 32 << 20), 0); });
  }
  const TemporaryDir dir{testing::TempDir()};
};

TEST_F(UserImages, AreCopiedAsO2imageRestoresThem) {
  shell("truncate -s 32M restored; echo y | o2image -I restored dump");
  for (const std::string name : {"raw", "dump", "sparse"}) {
    const UserImage image(dir.path() / name);
    EXPECT_EQ(image.volume_bytes(), 32U << 20);
    EXPECT_EQ(image.identity().cluster, "prod");
    EXPECT_EQ(image.identity().heartbeat, "global");
    EXPECT_EQ(image.identity().slots, 2U);
    const SharedDisk disk(dir.path() / "disk", 33 << 20);
    image.copy_to(disk, 1 << 20);
    shell(fmt::format("cmp -n $(stat -c %s {0}) -i 1048576:0 disk {0}", name == "raw" ? "raw" : "restored"));
  }
}

TEST_F(UserImages, DamageIsRefusedWithItsCause) {
  const auto overwrite = [](const char* offset) {
    return fmt::format("cp dump bad; printf xx | dd of=bad bs=1 seek={} conv=notrunc", offset);
  };
  EXPECT_THAT(error_after("head -c -1 dump >bad"), HasSubstr("dump is truncated"));
  EXPECT_THAT(error_after("head -c 9000000 raw >bad"), HasSubstr("image is truncated"));
  EXPECT_THAT(error_after(overwrite("40")), HasSubstr("header of the o2image dump is damaged"));
  EXPECT_THAT(error_after(overwrite("3072")), HasSubstr("superblock in the o2image dump is damaged"));
  EXPECT_THAT(error_after(overwrite("$(($(stat -c %s dump) - 9))")), HasSubstr("block map"));
  EXPECT_THAT(error_after("echo | gzip >bad"), HasSubstr("gunzip"));
  EXPECT_THAT(error_after("echo text >bad"), HasSubstr("neither an o2image dump nor"));
  EXPECT_THAT(error_after("rm bad; mkfifo bad"), HasSubstr("not a regular file"));
}

TEST(ImageBaseline, ExcusesOnlyTheKindsOfDamageThatTheImageHad) {
  const std::string original = "original.img: fsck.ocfs2 -fn: [INODE_COUNT] Inode 5 has\n";
  const std::string same = "shared0.img: fsck.ocfs2 -fn: [INODE_COUNT] Inode 6 has\nand 3 more\n";
  EXPECT_TRUE(has_only_original_damage(same, original));
  EXPECT_FALSE(has_only_original_damage(same, ""));
  EXPECT_FALSE(has_only_original_damage(same + "[CLUSTER_ALLOC_BIT] Cluster 9\n", original));
  EXPECT_FALSE(has_only_original_damage("shared0.img: fsck.ocfs2 -fn: exit 8: Bad magic number\n", original));
}

}  // namespace user_image_test
}  // namespace o2lab
