// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/case_record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace case_record_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

KernelReport report(ReportKind kind, const std::string& title) {
  KernelReport out;
  out.kind = kind;
  out.title = title;
  out.text = title + "\n";
  return out;
}

CaseResult result_of(const CaseRecord& record) {
  CaseResult result;
  record.copy_to(result);
  return result;
}

TEST(CaseRecord, EachFindingKeepsItsOwnLabel) {
  CaseRecord record;
  record.fail(FailureClass::expectation, "mkfs failed");
  record.fail(FailureClass::kernel, "fsck found damage");
  CaseResult result;
  record.copy_to(result);
  const auto stored = nlohmann::json(result).get<CaseResult>();
  EXPECT_EQ(stored.reason(), "CASE: mkfs failed");
  EXPECT_STREQ(stored.label(stored.messages.at(1)), "KERNEL");
}

TEST(CaseRecord, KernelReportFailsTheCaseAndEndsItsWaits) {
  CaseRecord record;
  EXPECT_TRUE(record.report(2, report(ReportKind::lockdep, "inconsistent lock state qs_lock")));
  EXPECT_TRUE(record.failed());
  ASSERT_TRUE(record.interrupt_error());
  EXPECT_EQ(record.interrupt_error()->kind(), ErrorKind::kernel);
  const CaseResult result = result_of(record);
  EXPECT_EQ(result.failure, FailureClass::kernel);
  EXPECT_THAT(result.kernel_reports, SizeIs(1));
  EXPECT_THAT(result.messages[0].text, HasSubstr("node 2: inconsistent lock state qs_lock"));
}

TEST(CaseRecord, KernelReportsAreListedBeforeATimeout) {
  CaseRecord record;
  record.fail(FailureClass::expectation, "wrong size");
  record.fail(FailureClass::timeout, "no answer");
  record.report(1, report(ReportKind::bug, "kernel BUG in first"));
  record.report(2, report(ReportKind::bug, "kernel BUG in second"));
  std::vector<std::string> texts;
  for (const Finding& finding : result_of(record).messages) texts.push_back(finding.text);
  EXPECT_THAT(texts, testing::ElementsAre("wrong size", "node 1: kernel BUG in first",
                                          "node 2: kernel BUG in second", "no answer"));
}

TEST(CaseRecord, ReportsEachProblemOnce) {
  CaseRecord record;
  record.fail(FailureClass::kernel, "node 3 died too late");
  record.fail(FailureClass::kernel, "node 3 died too late");
  record.fail(FailureClass::kernel, "node 3 died too late", "case.cc", 7);
  EXPECT_THAT(result_of(record).messages, SizeIs(2));
}

TEST(CaseRecord, JournalAbortIsToleratedOnAFailingDisk) {
  CaseRecord record;
  record.expect_io_errors(2);
  EXPECT_FALSE(record.report(2, report(ReportKind::ocfs2_error, "Aborting journal on device sda-19.")));
  EXPECT_TRUE(record.report(2, report(ReportKind::ocfs2_error, "CRC32 failed: stored: 0x1, computed 0x2")));
  EXPECT_TRUE(record.report(1, report(ReportKind::ocfs2_error, "Aborting journal on device sda-18.")));
}

TEST(CaseRecord, DlmRcuWarningIsIgnoredOnlyUnderItsSrcuLock) {
  CaseRecord record;
  KernelReport walk = report(ReportKind::lockdep, "suspicious RCU usage");
  const std::string place = "fs/dlm/lowcomms.c:273 RCU-list traversed in non-reader section!!\n";
  walk.text =
      place +
      " #4: ffffffffa002b090 (connections_srcu){.+.+}-{0:0}, at: dlm_lowcomms_addr+0x4e/0x3e0 [dlm]\n";
  EXPECT_FALSE(record.report(1, walk));
  EXPECT_THAT(result_of(record).kernel_reports, SizeIs(0)) << "it would explain a later taint";
  walk.text = place + "no locks held by dlm_controld/80.\n";
  EXPECT_TRUE(record.report(1, walk));
}

TEST(CaseRecord, OnlyTheDlmMemcpyWarningOfLinux61IsIgnored) {
  CaseRecord record;
  KernelReport copy = report(ReportKind::warning, "WARNING in dlm_add_requestqueue");
  copy.text =
      "memcpy: detected field-spanning write (size 112) of single field \"&e->request\" at "
      "fs/dlm/requestqueue.c:47 (size 88)\n";
  EXPECT_FALSE(record.report(1, copy));
  EXPECT_THAT(result_of(record).kernel_reports, SizeIs(0));
  KernelReport other = copy;
  other.title = "WARNING in dlm_receive_buffer";
  EXPECT_TRUE(record.report(1, other));
  copy.text = "WARNING: CPU: 0 PID: 24 at fs/dlm/requestqueue.c:40 dlm_add_requestqueue+0x20/0xf0 [dlm]\n";
  EXPECT_TRUE(record.report(1, copy));
}

TEST(CaseRecord, DataLossOutranksAnInfrastructureError) {
  CaseRecord record;
  record.fail(FailureClass::infra, "a link could not be restored");
  record.fail(FailureClass::expectation, "a check failed");
  EXPECT_EQ(result_of(record).failure, FailureClass::infra);
  Finding lost{"record 9 is lost"};
  lost.of_data = true;
  record.fail(FailureClass::expectation, lost);
  EXPECT_EQ(result_of(record).failure, FailureClass::expectation);
}

TEST(CaseRecord, FencesAndQuorumDecisionsAreNotFailures) {
  CaseRecord record;
  EXPECT_FALSE(record.report(1, report(ReportKind::quorum_decision, "stay")));
  EXPECT_FALSE(record.report(1, report(ReportKind::ocfs2_fence, "fence")));
  EXPECT_FALSE(record.failed());
  EXPECT_FALSE(record.interrupt_error());
}

TEST(CaseRecord, ExpectedReportMustComeAndDoesNotFailTheCase) {
  CaseRecord record;
  record.expect_report(ReportKind::warning, "in o2net_");
  record.expect_report(ReportKind::kasan, "use-after-free");
  EXPECT_FALSE(record.report(1, report(ReportKind::warning, "WARNING in o2net_idle_timer")));
  EXPECT_FALSE(record.failed());
  ASSERT_EQ(record.unmet_expectations().size(), 1U);
  EXPECT_EQ(record.unmet_expectations()[0].expected, "use-after-free");
  // A different warning does not match the expected one.
  EXPECT_TRUE(record.report(1, report(ReportKind::warning, "WARNING in o2hb_thread")));
}

TEST(CaseRecord, ReportExpectedByTextAloneExcusesOneKind) {
  CaseRecord record;
  record.expect_report(std::nullopt, "gfs2");
  record.report(1, report(ReportKind::boot, "Linux version 6.12-gfs2"));
  ASSERT_THAT(record.unmet_expectations(), SizeIs(1));
  EXPECT_EQ(record.unmet_expectations()[0].text, "expected a kernel report with \"gfs2\", but none came");
  EXPECT_FALSE(record.report(1, report(ReportKind::ocfs2_error, "gfs2: about to withdraw this file system")));
  EXPECT_THAT(record.unmet_expectations(), IsEmpty());
  EXPECT_TRUE(record.report(1, report(ReportKind::oops, "NULL pointer dereference in gfs2_llseek")));
}

TEST(CaseRecord, TextAloneExcusesACrashOnlyByTheStartOfItsTitle) {
  CaseRecord record;
  record.expect_report(std::nullopt, "withdraw");
  EXPECT_TRUE(record.report(1, report(ReportKind::kasan, "KASAN: use-after-free Read in gfs2_withdraw")));
  EXPECT_TRUE(record.report(1, report(ReportKind::warning, "WARNING in gfs2_withdraw")));
  record.expect_report(std::nullopt, "WARNING in gfs2_");
  EXPECT_FALSE(record.report(1, report(ReportKind::warning, "WARNING in gfs2_withdraw")));
}

TEST(CaseRecord, AuditExpectedWithoutTextDoesNotExcuseItsTimeout) {
  const auto fails = [](std::optional<std::string> text, bool timed_out) {
    CaseRecord record;
    record.expect_audit("fsck_clean", std::move(text));
    AuditResult audit;
    audit.name = "fsck_clean";
    audit.findings = {"waited 60 s for fsck"};
    audit.timed_out = timed_out;
    record.audit(audit);
    return record.failed();
  };
  EXPECT_TRUE(fails(std::nullopt, true));
  EXPECT_FALSE(fails(std::nullopt, false));
  EXPECT_FALSE(fails("waited", true));
  EXPECT_FALSE(fails("", true)) << "Lab::expect_audit()";
}

TEST(CaseRecord, StepIsAppendedToTheLegacyTextIfThereIsOne) {
  CaseRecord record;
  record.set_step("line 2: false");
  Finding finding{"a.sh:2: false failed"};
  finding.legacy_text = "`false` ended with 1";
  record.fail(FailureClass::expectation, finding);
  EXPECT_EQ(result_of(record).messages.at(0).text, "a.sh:2: false failed");
  EXPECT_EQ(result_of(record).messages.at(0).legacy_text, "`false` ended with 1 (while: line 2: false)");
}

TEST(CaseRecord, WarningDoesNotFailTheCase) {
  CaseRecord record;
  record.warn({"a.sh:2: false failed before &&"});
  EXPECT_FALSE(record.failed());
  EXPECT_THAT(result_of(record).messages, IsEmpty());
  EXPECT_THAT(result_of(record).warnings, SizeIs(1));
  record.reset();
  EXPECT_THAT(result_of(record).warnings, IsEmpty());
}

TEST(CaseRecord, EachExpectedReportMatchesOneReport) {
  CaseRecord record;
  record.expect_report(ReportKind::panic, "sysrq");
  record.expect_report(ReportKind::panic, "sysrq");
  const KernelReport panic = report(ReportKind::panic, "panic: sysrq triggered crash");
  EXPECT_FALSE(record.report(1, panic));
  EXPECT_EQ(record.unmet_expectations().size(), 1U);
  EXPECT_FALSE(record.report(2, panic));
  EXPECT_THAT(record.unmet_expectations(), IsEmpty());
}

TEST(CaseRecord, KernelReportOutranksOtherFailures) {
  CaseRecord record;
  record.set_step("mount");
  record.fail(FailureClass::timeout, "waited 20 s");
  record.report(1, report(ReportKind::hung_task, "task mount blocked"));
  const CaseResult result = result_of(record);
  EXPECT_EQ(result.failure, FailureClass::kernel);
  EXPECT_THAT(result.messages[0].text, HasSubstr("(while: mount)"));
}

TEST(CaseRecord, ResetClearsEverything) {
  CaseRecord record;
  record.report(1, report(ReportKind::bug, "BUG"));
  record.reset();
  EXPECT_FALSE(record.failed());
  EXPECT_FALSE(record.interrupt_error());
  EXPECT_THAT(result_of(record).messages, IsEmpty());
}

TEST(CaseRecord, FailuresAfterAnInterruptionDoNotCount) {
  CaseRecord record;
  record.mark_interrupted();
  record.fail(FailureClass::kernel, "node 1 died unexpectedly, by host_power: power cut by the lab");
  EXPECT_FALSE(record.report(1, report(ReportKind::warning, "while it was cut off")));
  EXPECT_TRUE(record.was_interrupted());
  EXPECT_TRUE(record.failed()) << "audits are pointless after an interrupt";
  const CaseResult result = result_of(record);
  EXPECT_EQ(result.failure, FailureClass::none);
  EXPECT_EQ(result.reason(), "interrupted");
  record.reset();
  EXPECT_FALSE(record.failed());
}

TEST(CaseRecord, FailureBeforeAnInterruptionCounts) {
  CaseRecord record;
  record.fail(FailureClass::timeout, "node 2 did not come back");
  record.mark_interrupted();
  EXPECT_FALSE(record.was_interrupted());
  EXPECT_EQ(result_of(record).reason(), "TIMEOUT: node 2 did not come back");
}

TEST(CaseRecord, ToleratedReportIsRecordedButDoesNotFailTheCase) {
  CaseRecord record;
  record.tolerate_reports("o2dlm_lock");
  EXPECT_FALSE(record.report(3, report(ReportKind::bug, "BUG o2dlm_lockname: objects remaining")));
  EXPECT_FALSE(record.failed());
  EXPECT_FALSE(record.interrupt_error());
  EXPECT_THAT(result_of(record).kernel_reports, SizeIs(1));
  EXPECT_TRUE(record.report(3, report(ReportKind::bug, "BUG o2hb_region: objects remaining")));
  EXPECT_TRUE(record.failed()) << "other reports still count";
}

TEST(CaseRecord, ReportsFailTheCaseAgainAfterTheirToleranceHasEnded) {
  CaseRecord record;
  record.tolerate_reports("o2dlm_lock");
  record.tolerate_reports("");
  EXPECT_FALSE(record.report(1, report(ReportKind::bug, "BUG o2hb_region: objects remaining")));
  record.stop_tolerating_reports("");
  EXPECT_FALSE(record.report(1, report(ReportKind::bug, "BUG o2dlm_lockname: objects remaining")));
  EXPECT_FALSE(record.failed());
  EXPECT_TRUE(record.report(1, report(ReportKind::bug, "BUG o2hb_region: objects remaining")));
  EXPECT_TRUE(record.failed());
}

}  // namespace case_record_test
}  // namespace o2lab
