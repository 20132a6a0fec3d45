// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/volume/miscounted_references.h"

#include <gtest/gtest.h>

#include <map>

namespace o2lab {
namespace miscounted_references_test {

constexpr const char* kUncountedCluster =
    "[CLUSTER_ALLOC_BIT] Cluster 300 is marked in the global cluster bitmap but it isn't in use.\n";
constexpr const char* kWrongCount =
    "[REFCOUNT_COUNT_INVALID] clusters 101 with len 2 have 3 refcount while there are 2 files point to them.\n";
constexpr const char* kOtherDamage =
    "[CLUSTER_ALLOC_BIT] Cluster 400 is in use but isn't set in the global cluster bitmap.\n";

std::string fsck_output() {
  return std::string(kWrongCount) + kUncountedCluster + kOtherDamage;
}

/// Files a and b share clusters 100 to 102, of two blocks each. b has two names, and `last_extent`.
DebugfsQuery volume_with(const std::string& last_extent, const std::string& extent_of_orphan = "") {
  const std::string root =
      "\t5    drwxr-xr-x   4     0     0    3896  4-Jan-2027 15:48 .\n"
      "\t20   drwxr-xr-x   2     0     0    3896  4-Jan-2027 15:48 d\n"
      "\t21   -rw-------   1     0     0   24576  4-Jan-2027 15:48 a\n";
  const std::string shared =
      "\t## Offset        Clusters       Block#          Flags\n"
      "\t0  0             3              200             0x2 Refcounted\n";
  const std::map<std::string, std::string> answers{
      {"stats -h", "\tBlock Size Bits: 12   Cluster Size Bits: 13\n"},
      {"ls -l /", root},
      {"ls -l <5>", root},
      {"ls -l <20>",
       "\t5    drwxr-xr-x   4     0     0    3896  4-Jan-2027 15:48 ..\n"
       "\t22   -rw-------   2     0     0   65536  4-Jan-2027 15:48 b\n"
       "\t22   -rw-------   2     0     0   65536  4-Jan-2027 15:48 c\n"},
      {"ls -l //", "\t30   -rw-------   0     0     0    8192  4-Jan-2027 15:48 000000000000001e\n"},
      {"stat <30>", extent_of_orphan},
      {"stat <21>", shared},
      {"stat <22>", shared + last_extent}};
  return [answers](const std::string& request) { return answers.at(request); };
}

TEST(MiscountedReferences, ARightCountIsNoDamage) {
  EXPECT_EQ(without_miscounted_references(fsck_output(), volume_with("\t1  6  2  202  0x2 Refcounted\n")),
            std::string(kOtherDamage) + "fsck.ocfs2 has miscounted the 3 references to cluster 101\n");
}

TEST(MiscountedReferences, AWrongCountStaysDamage) {
  for (const char* last_extent : {"", "\t1  6  1  202  0x2 Refcounted\n", "\t1  6  2  202  0x0\n",
                                  "\t1  6  2  202  0x2 Refcounted\n\t2  9  1  204  0x2 Refcounted\n"})
    EXPECT_EQ(without_miscounted_references(fsck_output(), volume_with(last_extent)), fsck_output())
        << last_extent;
}

TEST(MiscountedReferences, AnOrphanCountsAsAFile) {
  const std::string extent = "\t1  6  2  202  0x2 Refcounted\n";
  EXPECT_EQ(without_miscounted_references(
                "[REFCOUNT_COUNT_INVALID] clusters 101 with len 2 have 4 refcount while there are 3 files\n",
                volume_with(extent, extent)),
            "fsck.ocfs2 has miscounted the 4 references to cluster 101\n");
}

TEST(MiscountedReferences, AnotherNumberOfFilesStaysDamage) {
  // fsck finds fewer files if one has another refcount tree, and more if one is empty.
  for (const char* files : {"1", "3"}) {
    const std::string report =
        std::string("[REFCOUNT_COUNT_INVALID] clusters 101 with len 2 have 2 refcount while there are ") +
        files + " files\n";
    EXPECT_EQ(without_miscounted_references(report, volume_with("")), report);
  }
}

TEST(MiscountedReferences, AVolumeThatCannotBeReadStaysDamaged) {
  EXPECT_EQ(without_miscounted_references(fsck_output(), [](const std::string&) { return std::string(); }),
            fsck_output());
}

}  // namespace miscounted_references_test
}  // namespace o2lab
