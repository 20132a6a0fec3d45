// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/gfs2_check.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace gfs2_check_test {

// As fsck.gfs2 3.5.0 prints them.
const std::string kUnlinked =
    "Block 18560 (0x4880) bitmap says 2 (other) but FSCK saw 0 (free)\n"
    "Bitmap at block 18560 (0x4880) left inconsistent\n";
const std::string kLeaked =
    "Block 18561 (0x4881) bitmap says 1 (data) but FSCK saw 0 (free)\n"
    "Bitmap at block 18561 (0x4881) left inconsistent\n"
    "RG #16473 (0x4059) free count inconsistent: is 55226 should be 55228\n"
    "Resource group counts left inconsistent\n";
const std::string kLinks = "Link count inconsistent for inode 18540 (0x486c) has 5 but fsck found 2.\n";
const std::string kUsedButFree = "Block 18562 (0x4882) bitmap says 0 (free) but FSCK saw 1 (data)\n";

TEST(Gfs2Check, LeakedBlocksAreDamageUnlessAnUnlinkedInodeOrACrashExplainsThem) {
  EXPECT_EQ(gfs2_faults_in("Starting pass1\n" + kLeaked + "fsck.gfs2 complete\n", false).damage, kLeaked);
  EXPECT_EQ(gfs2_faults_in(kUnlinked + kLeaked, false).damage, "");
  EXPECT_EQ(gfs2_faults_in(kLeaked, true).damage, "");
}

TEST(Gfs2Check, NothingExplainsOtherDamage) {
  EXPECT_EQ(gfs2_faults_in(kUnlinked + kLinks + kUsedButFree, true).damage, kLinks + kUsedButFree);
}

TEST(Gfs2Check, TellsWrongSumsFromAnythingBesideThem) {
  const std::string sums =
      "shared0.img: fsck.gfs2 -n: exit 4: The statfs file is wrong:\nCurrent statfs values:\n"
      "blocks:  131032 (0x1ffd8)\nfree:    111799 (0x1b4b7)\ndinodes: 278 (0x116)\nThe statfs file was not "
      "fixed.\n";
  EXPECT_TRUE(only_statfs_is_wrong(sums));
  EXPECT_FALSE(only_statfs_is_wrong(sums + kLeaked));
  EXPECT_FALSE(only_statfs_is_wrong(sums + "and 3 more\n"));
  EXPECT_FALSE(only_statfs_is_wrong(""));
}

TEST(Gfs2Check, NamesDirtyJournalsByTheirFiles) {
  EXPECT_EQ(gfs2_faults_in("Journal #3 (\"journal2\") is dirty\n", false).dirty_journals, std::set<int>{2});
}

}  // namespace gfs2_check_test
}  // namespace o2lab
