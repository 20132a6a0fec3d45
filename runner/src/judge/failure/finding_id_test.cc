// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/finding_id.h"

#include <gtest/gtest.h>

#include <set>

#include "judge/audits/audit_checks.h"
#include "judge/results_for_test.h"

namespace o2lab::finding_id_test {

std::set<FindingId> ids(const Recording& what) {
  std::set<FindingId> out;
  for (const Finding& finding : failures_of(recorded("A.a", what))) out.insert(id_of(finding));
  return out;
}

TEST(FindingId, IgnoresStepNodeAndNumbersOfAKernelReport) {
  const auto report = [](const char* step, int node, const char* title) {
    return ids([&](CaseRecord& record) {
      record.set_step(step);
      record_report(record, ReportKind::hung_task, title, node);
    });
  };
  EXPECT_EQ(report("mount", 1, "hung task: o2hb-0A1B2C3D4E in inode 12"),
            report("umount", 2, "hung task: o2hb-99FFEE0011 in inode 12821"));
  EXPECT_NE(report("mount", 1, "hung task: cp in a"), report("mount", 1, "hung task: cp in b"));
}

TEST(FindingId, IgnoresTheRandomNamesOfPjdfstest) {
  const auto failure = [](const std::string& name) {
    return ids([&](CaseRecord& record) {
      record.fail(FailureClass::expectation, "tried 'unlink pjdfstest_" + name + "', got EPERM");
    });
  };
  EXPECT_EQ(failure("e2aa41e419f6dd884165fbfe1a0c12f0"), failure("0e614381c6a8828a1e3ed1afe3513076"));
}

TEST(FindingId, FailuresOfOneScriptLineDifferByOutput) {
  const auto line = [](int number, const char* seen) {
    return ids([&](CaseRecord& record) { record_script_failure(record, number, seen); });
  };
  EXPECT_NE(line(7, "1"), line(7, "stat: Input/output error"));
  EXPECT_NE(line(7, "1"), line(7, "0"));
  EXPECT_NE(line(7, "1"), line(8, "1"));
  EXPECT_EQ(line(7, "/mnt/tmp.Ab3dEf9hIj: gone after 900 ms"),
            line(7, "/mnt/tmp.zzYYxxWWvv: gone after 1.20 s"));
}

TEST(FindingId, EachKindOfDamageIsAFinding) {
  const auto fsck = [](const std::string& lines) {
    return ids([&](CaseRecord& record) {
      record_audit(record, "fsck_clean", "shared0.img: fsck.ocfs2 -fn: " + lines);
    });
  };
  EXPECT_EQ(fsck("[INODE_COUNT] Inode 5\n[INODE_COUNT] Inode 6\nand 3 more\n"),
            fsck("[INODE_COUNT] Inode 9\n"));
  EXPECT_EQ(fsck("[INODE_COUNT] Inode 5\n[DUP_CLUSTERS_CLONE] Cluster 9\n").size(), 2U);
}

TEST(FindingId, ManyLinesOfOneDamageDoNotHideAnotherKind) {
  std::string output;
  for (int i = 0; i < 30; ++i) output += "[INODE_COUNT] Inode 5\n";
  const std::string damage = extract_damage_from_fsck_output(output + "[DUP_CLUSTERS_CLONE] Cluster 9\n");
  EXPECT_TRUE(damage.ends_with("[DUP_CLUSTERS_CLONE] Cluster 9\nand 20 more\n")) << damage;
}

TEST(FindingId, ManyLeakedClustersDoNotHideAFreeClusterInUse) {
  std::string output;
  for (int i = 0; i < 30; ++i) output += fmt::format("[CLUSTER_ALLOC_BIT] Cluster {} is marked\n", i);
  const std::string in_use = "[CLUSTER_ALLOC_BIT] Cluster 99 is in use\n";
  EXPECT_TRUE(extract_damage_from_fsck_output(output + in_use).ends_with(in_use + "and 20 more\n"));
}

TEST(FindingId, AVeryLongLineIsMasked) {
  const std::string line(1 << 20, '7');
  EXPECT_EQ(ids([&](CaseRecord& record) { record_audit(record, "fsck_clean", line); }).size(), 1U);
}

TEST(FindingId, RetriedFindingsSurviveJson) {
  CaseResult result = passed_after("A.a", record_hung_task);
  result.started = result.ended = from_ns(5);
  EXPECT_EQ(nlohmann::json(result).get<CaseResult>(), result);
  EXPECT_EQ(findings_of_discarded_attempts(result).size(), 1U);
}

}  // namespace o2lab::finding_id_test
