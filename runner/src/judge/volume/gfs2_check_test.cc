// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/volume/gfs2_check.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/fd.h"
#include "base/files/temporary_dir.h"
#include "judge/failure/finding_id.h"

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
  EXPECT_EQ(parse_fsck_gfs2_output("Starting pass1\n" + kLeaked + "fsck.gfs2 complete\n", false).damage,
            kLeaked);
  EXPECT_EQ(parse_fsck_gfs2_output(kUnlinked + kLeaked, false, 2).damage, "");
  EXPECT_EQ(parse_fsck_gfs2_output(kUnlinked + kLeaked, false, 1).damage,
            "1 blocks are leaked beside the 1 that unlinked inodes own\n" + kUnlinked + kLeaked);
  EXPECT_EQ(parse_fsck_gfs2_output(kLeaked, true).damage, "");
  EXPECT_EQ(parse_fsck_gfs2_output(
                "1028 blocks may need to be freed in pass 5 due to the cleaned resource groups.\n", true)
                .damage,
            "");
}

TEST(Gfs2Check, OtherDamageIsNeverTolerated) {
  EXPECT_EQ(parse_fsck_gfs2_output(kUnlinked + kLinks + kUsedButFree, true).damage, kLinks + kUsedButFree);
}

TEST(Gfs2Check, DistinguishesWrongStatfsCountersFromOtherDamage) {
  const std::string sums =
      "The statfs file is wrong:\nCurrent statfs values:\nblocks:  131032 (0x1ffd8)\nfree:    111799 (0x1b4b7)\n"
      "dinodes: 278 (0x116)\nThe statfs file was not fixed.\n";
  EXPECT_EQ(parse_fsck_gfs2_output(sums, false).damage, "");
  EXPECT_EQ(parse_fsck_gfs2_output(sums, false).crash_inconsistencies, "the statfs file is wrong");
  EXPECT_EQ(parse_fsck_gfs2_output(kLeaked + sums, false).damage, kLeaked);
  EXPECT_EQ(parse_fsck_gfs2_output(kLeaked, false).crash_inconsistencies, "");
}

TEST(Gfs2Check, UnwrittenInodeExcusesOnlyItsOwnBlock) {
  const std::string unwritten =
      "Found invalid inode at block 18805 (0x4975)\nBlock 18805 (0x4975) was 'inode', should be free.\n"
      "The bitmap inconsistency was ignored.\nBlock 18805 (0x4975) bitmap says 3 (inode) but FSCK saw 0 (free)\n"
      "Bitmap at block 18805 (0x4975) left inconsistent\n"
      "RG #16473 (0x4059) Inode count inconsistent: is 84 should be 83\nResource group counts left inconsistent\n";
  EXPECT_EQ(parse_fsck_gfs2_output(unwritten, false).damage, "");
  EXPECT_EQ(parse_fsck_gfs2_output(unwritten, false).crash_inconsistencies,
            "block 18805 is marked as an inode and holds none");
  EXPECT_EQ(parse_fsck_gfs2_output(unwritten + kLinks + kUsedButFree, false).damage, kLinks + kUsedButFree);
}

TEST(Gfs2Check, SaysWhetherDamageIsConfinedToOneNamelessInode) {
  const auto is_confined = [](const std::string& output) {
    return parse_fsck_gfs2_output(output, false)
        .damage.ends_with("\nall damage can belong to one inode without a name\n");
  };
  const std::string nameless = "Found unlinked inode at 2349 (0x92d)\nUnlinked inode left unlinked\n";
  const std::string claims_free_block =
      "Block 2350 (0x92e) was 'free', should be data.\nThe bitmap inconsistency was ignored.\n"
      "Block 2350 (0x92e) bitmap says 0 (free) but FSCK saw 1 (data)\nMetadata type is 1 (data)\n"
      "Bitmap at block 2350 (0x92e) left inconsistent\n"
      "RG #2074 (0x81a) free count inconsistent: is 14043 should be 14040\n";
  const std::string claims_used_block =
      "Found duplicate data block 100 (0x64) referenced as data by dinode 2349 (0x92d)\nInvalid inode not deleted.\n"
      "Block 100 (0x64) has 2 inodes referencing it for a total of 2 duplicate references:\n"
      "Inode (null) (18/0x12) has 1 reference(s) to block 100 (0x64) (as data)\n"
      "Inode (null) (2349/0x92d) has 1 reference(s) to block 100 (0x64) (as data)\n";
  EXPECT_TRUE(is_confined(nameless));
  EXPECT_TRUE(is_confined(claims_free_block + claims_used_block + nameless));
  EXPECT_FALSE(is_confined(claims_free_block));
  EXPECT_FALSE(is_confined(claims_free_block + nameless + "Unlinked inode has zero size\n"));
  const auto id_of_damage = [](const std::string& text) {
    return id_of({.text = text, .kind = FindingKind::audit, .audit = "fsck_clean"});
  };
  EXPECT_EQ(id_of_damage(parse_fsck_gfs2_output(nameless, false).damage), id_of_damage(nameless));
  const std::string confined = claims_free_block + claims_used_block + nameless;
  for (const std::string& other :
       {kLinks, kLeaked, std::string("jid=1: journal was cleared.\n"),
        std::string("Found unlinked inode at 2354 (0x932)\n"),
        std::string("Found duplicate data block 200 (0xc8) referenced as data by dinode 18 (0x12)\n")})
    EXPECT_FALSE(is_confined(confined + other)) << other;
}

TEST(Gfs2Check, DiscardedJournalAndMissingStatfsFileAreDamage) {
  const std::string replay =
      "jid=1: Looking at journal...\njid=1: Replayed 3 of 10 metadata blocks\njid=1: Done\n";
  EXPECT_EQ(parse_fsck_gfs2_output(replay, true).damage, "");
  for (const char* line :
       {"jid=1: journal was cleared.\n", "jid=1: Failed\n", "Error 5 reading statfs file. Aborting.\n"})
    EXPECT_EQ(parse_fsck_gfs2_output(replay + line, true).damage, line);
}

TEST(Gfs2Check, OnlyAReadOnlyCheckMayStopAtADirtyJournal) {
  const TemporaryDir dir(fs::temp_directory_path());
  write_file(dir.path() / "fsck.gfs2", "#!/bin/sh\necho 'Journal #1 (\"journal0\") is dirty'; exit 8\n",
             0755);
  const std::string before = std::getenv("PATH");
  ::setenv("PATH", dir.path().c_str(), 1);
  EXPECT_NO_THROW(check_gfs2_volume("volume"));
  EXPECT_THROW(gfs2_damage_after_replay("volume", Deadline::in_host_time(10s)), Error);
  ::setenv("PATH", before.c_str(), 1);
}

TEST(Gfs2Check, NamesDirtyJournalsByTheirFiles) {
  EXPECT_EQ(parse_fsck_gfs2_output("Journal #3 (\"journal2\") is dirty\n", false).dirty_journals,
            std::set<int>{2});
}

}  // namespace gfs2_check_test
}  // namespace o2lab
