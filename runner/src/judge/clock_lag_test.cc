// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/clock_lag.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/lab_clock_for_test.h"
#include "base/parallel.h"
#include "base/temporary_dir.h"
#include "base/timeout_error.h"
#include "base/wait.h"
#include "judge/case_record.h"

namespace o2lab {
namespace clock_doubt_test {

CaseResult late_fence() {
  CaseResult result;
  result.verdict = Verdict::fail;
  result.failure = FailureClass::kernel;
  result.messages = {{"node3: 21 s to its reset, allowed are 18 s", "", 0}};
  return result;
}

TEST(ClockLagOfScripts, FailedCheckIsRetriedOnlyIfTheClockMayBeTheCause) {
  CaseResult result;
  result.verdict = Verdict::fail;
  result.messages = {{"cmp failed", "steps.sh", 3, FindingKind::check}};
  EXPECT_EQ(clock_lag_reason(result, parse_clock_speed("auto"), 1s), "");
  EXPECT_NE(clock_lag_reason(result, parse_clock_speed("8"), 1s), "");
  result.add_metric(kHangMetric, 3);
  EXPECT_NE(clock_lag_reason(result, parse_clock_speed("auto"), 1s), "");
}

TEST(ClockDoubt, FailureOfLaggingNodesIsInconclusive) {
  EXPECT_THAT(clock_lag_reason(late_fence(), {8, 8}, 12s),
              testing::AllOf(testing::HasSubstr("--clock 8"), testing::HasSubstr("12.00 s"),
                             testing::HasSubstr("21 s to its reset")));
  EXPECT_EQ(clock_lag_reason(late_fence(), {8, 8}, 10ms), "");
  EXPECT_EQ(clock_lag_reason(late_fence(), {}, 12s), "");
}

TEST(ClockDoubt, CpuTimeOfKvmNodesCountsAsLagOnAFastClock) {
  const TemporaryDir dir(fs::temp_directory_path());
  with_own_clock([&] {
    const LabClock clock(dir.path() / "clock", {4, 4}, 0);
    EXPECT_EQ(total_clock_lag(&clock, Accel::kvm, 2s), 6s);
    EXPECT_EQ(total_clock_lag(&clock, Accel::tcg, 2s), 0s);
    EXPECT_EQ(total_clock_lag(nullptr, Accel::kvm, 2s), 0s);
  });
}

TEST(ClockDoubt, TrustsReportsThatAreIndependentOfTheClock) {
  CaseResult result = late_fence();
  result.kernel_reports = {{1, {}, "hung_task", "", ""}};
  EXPECT_NE(clock_lag_reason(result, {8, 8}, 12s), "");
  result.kernel_reports.push_back({2, {}, "kasan", "", ""});
  EXPECT_EQ(clock_lag_reason(result, {8, 8}, 12s), "");
  result = late_fence();
  result.verdict = Verdict::pass;
  EXPECT_EQ(clock_lag_reason(result, {8, 8}, 12s), "");
}

TEST(ClockDoubt, TrustsLostData) {
  const auto after_audit = [](const std::string& name, bool timed_out) {
    CaseRecord record;
    record.fail(FailureClass::timeout, "waited 20 s for the mount");
    AuditResult audit;
    audit.name = name;
    audit.findings = {"what it found"};
    audit.timed_out = timed_out;
    record.audit(audit);
    CaseResult result;
    result.verdict = Verdict::fail;
    record.copy_to(result);
    return clock_lag_reason(result, {8, 8}, 12s);
  };
  for (const char* name :
       {"acknowledged_writes_present", "same_content_on_every_node", "fsck_clean", "deleted_files_gone"}) {
    EXPECT_EQ(after_audit(name, false), "") << name;
    EXPECT_NE(after_audit(name, true), "") << name << ": a late node may not have answered in time";
  }
  EXPECT_NE(after_audit("membership_views_agree", false), "");
}

TEST(ClockDoubt, TrustsPanicsThatNoTimeoutExplains) {
  const auto panicked = [](const std::string& title) {
    CaseRecord record;
    KernelReport report;
    report.kind = ReportKind::panic;
    report.title = title;
    record.report(2, report);
    CaseResult result;
    result.verdict = Verdict::fail;
    record.copy_to(result);
    return clock_lag_reason(result, {8, 8}, 12s);
  };
  EXPECT_EQ(panicked("panic: stack-protector: Kernel stack is corrupted in: dlm_new_lockres"), "");
  EXPECT_NE(panicked("panic: softlockup: hung tasks"), "");
  CaseResult provoked = late_fence();
  provoked.kernel_reports = {{2, {}, "panic", "panic: panic forced after error", ""}};
  EXPECT_NE(clock_lag_reason(provoked, {8, 8}, 12s), "") << "the case expected this panic";
}

TEST(ClockDoubt, ShortLagDoesNotExcuseALongHang) {
  CaseResult wait = late_fence(), task = late_fence(), audit = late_fence();
  wait.add_metric(kHangMetric, 120);
  task.messages[0].seen = "hung";
  task.kernel_reports = {
      {1, {}, "hung_task", "hung", "INFO: task umount:7 blocked for more than 120 seconds.\n"}};
  audit.audits.emplace_back().name = audit.messages[0].audit = "views";
  audit.audits[0].timed_out = true;
  audit.audits[0].took = 120s;
  for (const CaseResult& result : {wait, task, audit}) {
    EXPECT_EQ(clock_lag_reason(result, {8, 8}, 2s), "");
    EXPECT_NE(clock_lag_reason(result, {8, 8}, 30s), "");
  }
}

TEST(ClockDoubt, ParallelWaitsKeepTheirLength) {
  const auto hang = [](size_t) {
    WaitHub().wait("nothing", Deadline::in(50ms), [] { return PredicateResult{false, ""}; });
  };
  EXPECT_THAT([&] { run_in_parallel(2, hang); },
              testing::Throws<TimeoutError>(testing::Property(&TimeoutError::waited, testing::Gt(0ms))));
}

}  // namespace clock_doubt_test
}  // namespace o2lab
