// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/error.h"
#include "base/process/process.h"
#include "judge/audits/audit_checks.h"
#include "judge/audits/audit_compare.h"
#include "judge/case_record.h"

namespace o2lab {
namespace audit_live_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(AuditViews, AgreeWhenAllMembersSeeAllMembers) {
  const NodeComparisonResult same = compare_membership_views({{1, "live 1 2\nconnected 2\ndomain A 1 2\n"},
                                                              {2, "live 1 2\nconnected 1\ndomain A 1 2\n"},
                                                              {3, "live\nconnected\n"}});
  EXPECT_EQ(same.mismatches, "");
  EXPECT_EQ(same.summary_of_compared_items, "3 nodes, 2 domain maps");
}

TEST(AuditViews, ReportsDeadNodeInDomainMap) {
  EXPECT_EQ(compare_membership_views(
                {{1, "live 1 2\nconnected 2\ndomain A 1 2 3"}, {2, "live 1 2\nconnected 1\ndomain A 1 2"}})
                .mismatches,
            "node1 has nodes 1 2 3 in its map of domain A, but nodes 1 2 are in it");
}

TEST(AuditViews, ReportsMembersNotSeenOrNotConnected) {
  EXPECT_EQ(compare_membership_views(
                {{1, "live 1\nconnected\ndomain A 1 2"}, {2, "live 1 2\nconnected 1\ndomain A 1 2"}})
                .mismatches,
            "node1 does not see node2 up; node1 is not connected to node2");
}

TEST(AuditViews, ReportsMountWithoutADomain) {
  const std::string member = "mounted /dev/sda\nlive 1 2\nconnected 2\ndomain A 1\n";
  EXPECT_EQ(compare_membership_views({{1, member}}).mismatches, "");
  EXPECT_EQ(
      compare_membership_views({{1, member}, {2, "mounted /dev/sda\nlive 1 2\nconnected 1\n"}}).mismatches,
      "node2 is in 0 domains, but has /dev/sda mounted");
}

TEST(AuditContents, AgreeIfAllMountsHaveTheSameFiles) {
  const std::string x = "/x\tinode=5\tmode=0644\n";
  EXPECT_EQ(
      compare_file_listings({{1, "V /mnt\n" + x + "V /mnt1\n/y\tinode=7\n"}, {2, "V /mnt\n" + x}, {3, ""}}),
      (NodeComparisonResult{"2 files, 3 mounts", ""}));
  EXPECT_EQ(compare_file_listings({{1, "V /mnt\n" + x}, {2, ""}}), NodeComparisonResult{})
      << "a single reader has nothing to compare with";
}

TEST(AuditContents, ListsEachDifferingAttributeWithItsNodes) {
  const auto wrong = [](const std::string& one, const std::string& two, const std::string& three) {
    return compare_file_listings({{1, "V /mnt\n" + one}, {2, "V /mnt\n" + two}, {3, "V /mnt\n" + three}})
        .mismatches;
  };
  EXPECT_EQ(wrong("/a\tmode=0644\tsize=1\n", "/a\tmode=0600\tsize=1\n", "/a\tmode=0644\tsize=2\n"),
            "/a: mode is 0644 on nodes 1 3, 0600 on node 2; size is 1 on nodes 1 2, 2 on node 3");
  EXPECT_EQ(wrong("/a b\tsize=1\n", "/a b\tsize=1\tattribute user.x=a=b\n", "/a b\tsize=1\n"),
            "/a b: attribute user.x is missing on nodes 1 3, a=b on node 2");
  EXPECT_EQ(wrong("/a\n", "", "/a\n/b\n"),
            "/a: exists on nodes 1 3, but not on node 2; /b: exists on node 3, but not on nodes 1 2");
  EXPECT_EQ(wrong("/a\tinode=5\tsize=0\n", "/a\tinode=6\tsize=9\n", "/a\tinode=5\tsize=0\n"),
            "/a: inode is 5 on nodes 1 3, 6 on node 2")
      << "different inodes make the other attributes irrelevant";
}

TEST(AuditContents, TimesOfRegularFilesCanBeIgnored) {
  const auto wrong = [](const std::string& type, FileTimes times) {
    return compare_file_listings({{1, "V /mnt\n/a\ttype=" + type + "\tmtime=1.5\n"},
                                  {2, "V /mnt\n/a\ttype=" + type + "\tmtime=2.5\n"}},
                                 times)
        .mismatches;
  };
  EXPECT_EQ(wrong("file", FileTimes::same), "/a: mtime is 1.5 on node 1, 2.5 on node 2");
  EXPECT_EQ(wrong("file", FileTimes::differ), "");
  EXPECT_EQ(wrong("directory", FileTimes::differ), "/a: mtime is 1.5 on node 1, 2.5 on node 2");
}

TEST(AuditContents, BlocksOfDirectoriesMayDiffer) {
  const auto wrong = [](const std::string& type) {
    return compare_file_listings({{1, "V /mnt\n/a\ttype=" + type + "\tblocks=24\n"},
                                  {2, "V /mnt\n/a\ttype=" + type + "\tblocks=16\n"}})
        .mismatches;
  };
  EXPECT_EQ(wrong("file"), "/a: blocks is 24 on node 1, 16 on node 2");
  EXPECT_EQ(wrong("directory"), "");
}

TEST(AuditContents, ReportFilesThatNoNodeCanRead) {
  const std::string bad = "V /mnt\n/x\tsize=1\n/y\terror=Input/output error\n";
  EXPECT_EQ(compare_file_listings({{1, bad}, {2, bad}}).mismatches,
            "/y: cannot be read on nodes 1 2: Input/output error");
  const NodeComparisonResult alone = compare_file_listings({{1, bad}});
  EXPECT_EQ(alone.mismatches, "/y: cannot be read on node 1: Input/output error");
  EXPECT_NE(alone.summary_of_compared_items, "");
}

TEST(AuditContents, NamesTenFilesAndCountsTheRest) {
  std::string tree = "V /mnt\n";
  for (int i = 100; i < 113; ++i) tree += fmt::format("/{}\n", i);
  EXPECT_THAT(compare_file_listings({{1, tree}, {2, "V /mnt\n"}}).mismatches,
              testing::EndsWith("/109: exists on node 1, but not on node 2; 3 more files differ"));
}

TEST(AuditHost, FindsLeftoverProcessSocketAndDisk) {
  const fs::path dir = fs::temp_directory_path() / fmt::format("o2lab-audit-{:x}", std::random_device()());
  fs::create_directories(dir / "case");
  AuditResult clean;
  audit_host_cleanup(clean, dir, dir / "case");
  EXPECT_THAT(clean.findings, IsEmpty());
  {
    const Process named = Process::start({{"tail", "-f", (dir / "case/log").native()}, {}, dir / "case/log"});
    const UniqueFd socket = listen_unix(dir / "node1.console");
    write_file(dir / "case/shared0.img", "");
    // Between fork and exec the child still has the command line of this test.
    WaitHub().wait(
        "tail to run", Deadline::in(20s),
        [&] {
          const std::string command = read_file_or_empty(fmt::format("/proc/{}/cmdline", named.pid()));
          return PredicateResult{command.starts_with("tail"), command};
        },
        10ms);
    AuditResult result;
    audit_host_cleanup(result, dir, dir / "case");
    EXPECT_THAT(result.findings, testing::Contains(HasSubstr("tail -f")));
    EXPECT_THAT(result.findings, testing::Contains(HasSubstr("node1.console is left")));
    EXPECT_THAT(result.findings, testing::Contains(HasSubstr("shared0.img is left")));
  }
  fs::remove_all(dir);
}

TEST(CaseRecordAudits, FindingFailsTheCaseUnlessExpected) {
  const auto found = [](const char* name, std::vector<std::string> findings) {
    AuditResult result;
    result.name = name;
    result.findings = std::move(findings);
    return result;
  };
  CaseRecord record;
  record.expect_audit("fsck_clean", "orphan");
  record.expect_audit("host_is_clean", "socket");
  record.audit(found("fsck_clean", {"an orphan inode"}));
  record.audit(found("same_content_on_every_node", {}));
  EXPECT_FALSE(record.failed());
  ASSERT_EQ(record.unmet_expectations().size(), 1U);
  EXPECT_EQ(record.unmet_expectations()[0].text,
            "expected the audit host_is_clean to find \"socket\", but it did not");
  record.audit(found("fsck_clean", {"an orphan inode", "a lost cluster"}));
  CaseResult result;
  record.copy_to(result);
  EXPECT_EQ(result.failure, FailureClass::kernel);
  ASSERT_EQ(result.messages.size(), 1u);
  EXPECT_EQ(result.messages[0].text, "audit fsck_clean: a lost cluster");
  using Outcome = AuditResult::Outcome;
  ASSERT_EQ(result.audits.size(), 3u);
  EXPECT_EQ(result.audits[0].outcome, Outcome::expected);
  EXPECT_EQ(result.audits[1].outcome, Outcome::pass);
  EXPECT_EQ(result.audits[2].outcome, Outcome::fail);
  EXPECT_EQ(nlohmann::json(result).get<CaseResult>().audits, result.audits);
}

TEST(UnknownConnections, AreMissingEvidenceAndHideNoOtherMismatch) {
  const auto compare = [](const std::string& view) {
    return compare_membership_views(
        {{1, view + "\ndomain A 1 2\n"}, {2, "live 1 2\nconnected 1\ndomain A 1 2\n"}});
  };
  EXPECT_EQ(compare("live 1 2\nconnections-unknown").mismatches, "");
  EXPECT_NE(compare("live 1 2\nconnections-unknown").missing_evidence, "");
  EXPECT_EQ(compare("live 1\nconnections-unknown").mismatches, "node1 does not see node2 up");
  EXPECT_EQ(compare("live 1 2\nconnected").mismatches, "node1 is not connected to node2");
}

}  // namespace audit_live_test
}  // namespace o2lab
