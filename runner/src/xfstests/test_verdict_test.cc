// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/test_verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace test_verdict_test {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::StartsWith;

XfstestEvidence evidence_of(const std::vector<std::string>& lines, const std::string& output = "ok\n") {
  XfstestEvidence evidence = parse_xfstest_report(lines);
  evidence.output = output;
  evidence.golden_output = "ok\n";
  return evidence;
}

std::vector<std::string> symptoms_of(const XfstestEvidence& evidence) {
  CaseResult result;
  result.messages = xfstest_findings(evidence);
  return xfstest_symptoms(result);
}

TEST(XfstestVerdict, PassNeedsEveryRule) {
  EXPECT_THAT(symptoms_of(evidence_of({"status 0", "scratch", "end"})), IsEmpty());
  EXPECT_THAT(symptoms_of(evidence_of({"status 1", "end"})), ElementsAre(StartsWith("status:")));
  EXPECT_THAT(symptoms_of(evidence_of({"end"})), ElementsAre(StartsWith("status:")));
  EXPECT_THAT(symptoms_of(evidence_of({"status 0", "core core.7", "umount busy", "dmesg", "end"})),
              ElementsAre(StartsWith("core:"), StartsWith("dmesg:"), StartsWith("mount:")));
  XfstestEvidence damaged = evidence_of({"status 0", "scratch", "end"});
  damaged.scratch_damage = "[CLUSTER_ALLOC_BIT] Cluster 7 is marked";
  EXPECT_THAT(symptoms_of(damaged), ElementsAre(StartsWith("fsck:")));
}

TEST(XfstestVerdict, OnlyTheWarningOfMkfsIsIgnored) {
  const std::string warning = "WARNING: Cluster check disabled.\n";
  EXPECT_THAT(symptoms_of(evidence_of({"status 0", "end"}, "ok\n" + warning + warning)), IsEmpty());
  EXPECT_THAT(symptoms_of(evidence_of({"status 0", "end"}, "ok\nWARNING: Cluster check disabled. Bad\n")),
              ElementsAre(StartsWith("output:")));
}

TEST(XfstestVerdict, FurtherDamageIsAnotherSymptom) {
  const auto symptoms = [](const std::string& damage) {
    XfstestEvidence evidence = evidence_of({"status 0", "scratch", "end"});
    evidence.scratch_damage = damage;
    return symptoms_of(evidence);
  };
  EXPECT_EQ(symptoms("a.img: [B] inode 7"), symptoms("a.img: [B] inode 8\n[B] inode 9"));
  EXPECT_NE(symptoms("a.img: [B] inode 7"), symptoms("a.img: [C] inode 8\n[B] inode 9"));
  EXPECT_EQ(symptoms("Block 10 (0xa) is free"), symptoms("Block 27 (0x1b) is free"));
  EXPECT_NE(symptoms("Block 10 (0xa) is free"), symptoms("Block 10 (0xa) is free\nLink count 2 is wrong"));
}

TEST(XfstestVerdict, OutputMustEqualTheGoldenOutput) {
  for (const char* output : {"", "ok", "ok\n\n", "ok \n"})
    EXPECT_THAT(symptoms_of(evidence_of({"status 0"}, output)), ElementsAre(StartsWith("output:"))) << output;
  EXPECT_EQ(xfstest_findings(evidence_of({"status 0"}, "ok\nmore\n")).at(0).text,
            "output mismatch: line 2: expected the end, got \"more\"");
  XfstestEvidence evidence = evidence_of({"status 0"}, "`file'\n");
  evidence.golden_output = "'file'\n";
  EXPECT_THAT(symptoms_of(evidence), IsEmpty());
  evidence.golden_output.reset();
  EXPECT_THAT(symptoms_of(evidence), ElementsAre(StartsWith("output:")));
}

TEST(XfstestVerdict, FurtherWrongNumberIsAnotherSymptom) {
  const auto symptoms = [](const char* output) {
    return symptoms_of({.status = 0, .output = output, .golden_output = "size 1\nsize 2\n"});
  };
  EXPECT_EQ(symptoms("pid 7\nsize 2\n"), symptoms("pid 81\nsize 2\n"));
  EXPECT_NE(symptoms("pid 7\nsize 2\n"), symptoms("pid 7\nsize 0\n"));
}

TEST(XfstestVerdict, ReportIsCompleteOnlyWithStatusAndEnd) {
  EXPECT_TRUE(parse_xfstest_report({"session 7", "status 0", "end"}).is_complete);
  EXPECT_FALSE(parse_xfstest_report({"session 7", "status 0"}).is_complete);
  EXPECT_FALSE(parse_xfstest_report({"session 7", "end"}).is_complete);
  EXPECT_EQ(parse_xfstest_report({"status 0", "notrun no dax", "end"}).skip_reason, "no dax");
}

TEST(XfstestVerdict, KernelReportHasTheSameSymptomInAnyStep) {
  const auto symptoms = [](const std::string& title, const std::string& step) {
    CaseResult result;
    result.messages = {{.text = title + step_suffix(step), .kind = FindingKind::kernel_report, .step = step}};
    return xfstest_symptoms(result);
  };
  EXPECT_EQ(symptoms("node 1: WARNING in a", "run"), symptoms("node 2: WARNING in a", ""));
  EXPECT_NE(symptoms("node 1: WARNING in a", "run"), symptoms("node 1: WARNING in b", "run"));
}

}  // namespace test_verdict_test
}  // namespace o2lab
