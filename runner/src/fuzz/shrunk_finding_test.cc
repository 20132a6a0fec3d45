// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/shrunk_finding.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace fuzz_shrunk_finding_test {

TEST(ShrunkFindings, OneCauseThatMakesSeveralCallsFailIsOneBug) {
  const auto finding = [](const std::string& operations, const std::string& symptom) {
    return ShrunkFinding{
        parse_fuzz_program("volume ocfs2\n" + operations), {symptom, ""}, {symptom}, 9, true};
  };
  const ShrunkFinding first = finding("node1 immutable a\nnode1 access a", "access-fails-EPERM");
  EXPECT_TRUE(is_duplicate_of(first, finding("node1 immutable a\nnode1 unlink a", "unlink-fails-EPERM")));
  EXPECT_FALSE(is_duplicate_of(first, finding("node1 immutable a\nnode1 unlink a", "unlink-fails-EIO")));
  EXPECT_FALSE(is_duplicate_of(first, finding("node1 chmod a\nnode1 unlink a", "unlink-fails-EPERM")));
}

TEST(ShrunkFindings, TheOtherOperationsOfAProgramWithAKillDoNotMakeAnotherBug) {
  const auto finding = [](const std::string& program, const std::string& symptom) {
    return ShrunkFinding{
        parse_fuzz_program("volume ocfs2 nodes=2 " + program), {symptom, ""}, {symptom}, 9, true};
  };
  const ShrunkFinding first = finding("block=512\nnode1 append a length=1\nnode1 kill", "wrong-quota");
  EXPECT_TRUE(is_duplicate_of(first, finding("cluster=8192\nnode1 acl a\nnode1 kill", "wrong-quota")));
  EXPECT_FALSE(is_duplicate_of(first, finding("\nnode1 acl a\nnode1 kill", "lost-data")));
  EXPECT_FALSE(is_duplicate_of(first, finding("\nnode1 acl a", "wrong-quota")));
  // The acl may be left only because the shrinking has ended early, but the kill is needed.
  const ShrunkFinding with_kill = finding("\nnode1 acl a\nnode1 kill", "wrong-quota");
  const ShrunkFinding without_kill = finding("\nnode1 acl a", "wrong-quota");
  EXPECT_FALSE(is_duplicate_of(without_kill, with_kill));
  EXPECT_FALSE(is_duplicate_of(with_kill, without_kill));
  const ShrunkFinding orphan = finding("\nnode1 unlink a\nnode1 kill", "fsck-orphan");
  EXPECT_TRUE(is_duplicate_of(orphan, finding("\nnode1 acl a\nnode1 kill", "fsck-orphan")));
  EXPECT_FALSE(is_duplicate_of(orphan, finding("\nnode1 acl a\nnode1 kill", "fsck-DUP_CLUSTERS_CLONE")));
}

TEST(ShrunkFindings, ANameRepeatsNeitherDashesNorTheWordKernel) {
  EXPECT_EQ(name_of({.program = {}, .finding = {"kernel-kernel-BUG-in-__ocfs2_cluster_unlock", ""}}),
            "kernel-bug-in-ocfs2-cluster-unlock");
}

TEST(ShrunkFindings, OneCorruptionThatTripsSeveralChecksIsOneBug) {
  const auto finding = [](const std::string& operations, const std::string& symptom) {
    return ShrunkFinding{
        parse_fuzz_program("volume ocfs2\n" + operations), {symptom, ""}, {symptom}, 9, true};
  };
  const std::string cause = "node1 preallocate a length=1\nnode1 clone a source=b\n";
  const std::string error = "kernel-OCFS2-ERROR-x", more = cause + "node1 truncate a size=0";
  EXPECT_TRUE(is_duplicate_of(finding(cause, error), finding(more, "fsck-X")));
  // A single operation says too little about the cause.
  EXPECT_FALSE(is_duplicate_of(finding("node1 clone a source=b", error), finding(cause, "fsck-X")));
  EXPECT_FALSE(is_duplicate_of(finding(cause, "fsck-X"), finding(more, "kernel-KASAN-use-after-free")));
}

}  // namespace fuzz_shrunk_finding_test
}  // namespace o2lab
