// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/clock_lag.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/parallel.h"
#include "base/time/lab_clock_for_test.h"
#include "base/timeout_error.h"
#include "base/wait.h"
#include "judge/case_record.h"
#include "judge/fence_oracle.h"

namespace o2lab {
namespace clock_doubt_test {

constexpr TimePoint kFailedAt{1000s};

/// Lag that ends `before` the failure.
HostLag lag_of(Duration length, Duration before = 0s) {
  return {{{kFailedAt - before - length, kFailedAt - before}}};
}

HostLag endless_lag() {
  return {{{TimePoint(-24h), TimePoint::max()}}};
}

CaseResult failed_with(std::vector<Finding> findings) {
  CaseResult result;
  result.verdict = Verdict::fail;
  result.failure = FailureClass::kernel;
  result.messages = std::move(findings);
  result.ended = kFailedAt;
  return result;
}

bool is_retried(const CaseResult& result, const HostLag& lag) {
  return !clock_lag_reason(result, parse_clock_speed("auto"), lag).empty();
}

TEST(HostFailure, ExplainsNoEarlierFinding) {
  const CaseResult result =
      failed_with({{.text = "wrong data", .at = kFailedAt, .failure = FailureClass::expectation}});
  EXPECT_TRUE(had_failed_before(result, {.text = "nbdkit died", .at = kFailedAt + 20s}));
  EXPECT_FALSE(had_failed_before(result, {.text = "nbdkit died", .at = kFailedAt + 1s}));
}

/// The fence is due after 14 to 18 s.
CaseResult fence_after(std::optional<Duration> time) {
  FenceOracle oracle;
  Window window;
  window.not_before = 14s;
  window.within = 18s;
  oracle.expect(3, Cause::quorum, window, kFailedAt - time.value_or(18s));
  Death death;
  death.node = 3;
  death.cause = Cause::quorum;
  death.at = kFailedAt;
  if (time) oracle.death(death);
  return failed_with(oracle.verdict());
}

CaseResult late_fence() {
  return fence_after(21s);
}

TEST(ClockLag, ALongTokenTimeoutNeedsALongLag) {
  CaseResult result;
  result.add_metric(kTokenMetric, 60);
  EXPECT_EQ(lag_to_lose_member(result).length, 58s);
}

TEST(ClockDoubt, LagMustExplainTheWholeDifferenceWithinTheInterval) {
  EXPECT_EQ(
      clock_lag_reason(late_fence(), {8, 8}, lag_of(3s)),
      "with --clock 8, the host delayed its nodes for 3.00 s of the last 21.00 s: KERNEL: node 3 died by quorum after 21.00 s, later than its bound of 18.00 s");
  EXPECT_FALSE(is_retried(late_fence(), lag_of(2900ms)));
  EXPECT_FALSE(is_retried(late_fence(), lag_of(60s, 19s)));
  EXPECT_FALSE(is_retried(late_fence(), lag_of(60s, -60s)));
  EXPECT_TRUE(is_retried(fence_after(13s), lag_of(1s, 13s)));
  EXPECT_EQ(clock_lag_reason(late_fence(), {}, endless_lag()), "");
}

TEST(ClockDoubt, SimultaneousLagOfTwoNodesCountsOnce) {
  const HostLag lag{{{kFailedAt - 2s, kFailedAt}, {kFailedAt - 3s, kFailedAt - 1s}}};
  EXPECT_EQ(lag.between(kFailedAt - 9s, kFailedAt), 3s);
}

TEST(ClockDoubt, ShortLagDoesNotExplainAMissingFence) {
  EXPECT_FALSE(is_retried(fence_after({}), lag_of(800ms)));
  EXPECT_TRUE(is_retried(fence_after({}), lag_of(15s)));
}

TEST(ClockDoubt, ExplainedIntervalHidesNoLaterFailure) {
  CaseResult result = failed_with(
      {{.text = "late", .kind = FindingKind::interval, .explaining_lag = lag_to_miss_bounds(3s, 0s, 2s)}});
  EXPECT_TRUE(is_retried(result, lag_of(1s)));
  result.messages.push_back(fence_after({}).messages[0]);
  EXPECT_FALSE(is_retried(result, lag_of(1s)));
}

TEST(ClockDoubt, FailedCheckIsFinal) {
  for (const char* file : {"steps.sh", "mount.cc"})
    EXPECT_EQ(
        clock_lag_reason(failed_with({{"bad option", file, 3, FindingKind::check}}), {8, 8}, endless_lag()),
        "");
}

TEST(ClockDoubt, LockupThatRepeatsOrNeverEndsIsFinal) {
  CaseResult once = failed_with({{.text = "lockup", .kind = FindingKind::kernel_report, .seen = "lockup"}});
  once.kernel_reports = {{2, kFailedAt, "soft_lockup", "lockup", "BUG: soft lockup - CPU#0 stuck for 22s!"}};
  EXPECT_FALSE(is_retried(once, lag_of(2410ms)));
  EXPECT_FALSE(is_retried(once, lag_of(19s)));
  EXPECT_TRUE(is_retried(once, lag_of(22s)));
  CaseResult repeated = once, endless = once, second = once;
  repeated.kernel_reports.push_back(once.kernel_reports[0]);
  EXPECT_FALSE(is_retried(repeated, endless_lag()));
  endless.messages.push_back({.text = "waited for the mount", .kind = FindingKind::timeout});
  EXPECT_FALSE(is_retried(endless, endless_lag()));
  second.messages.insert(second.messages.begin(), late_fence().messages[0]);
  EXPECT_FALSE(is_retried(second, lag_of(3s)));
}

TEST(ClockDoubt, CpuTimeOfKvmNodesCountsAsLagOnAFastClock) {
  const TemporaryDir dir(fs::temp_directory_path());
  with_own_clock([&] {
    const LabClock clock(dir.path() / "clock", {4, 4}, 0);
    EXPECT_EQ(host_lag_of(&clock, Accel::kvm, 2s).between({}, kFailedAt), 6s);
    EXPECT_EQ(host_lag_of(&clock, Accel::tcg, 2s).between({}, kFailedAt), 0s);
    EXPECT_EQ(host_lag_of(nullptr, Accel::kvm, 2s).between({}, kFailedAt), 0s);
  });
}

TEST(ClockDoubt, TrustsReportsThatAreIndependentOfTheClock) {
  CaseResult result = late_fence();
  result.kernel_reports = {{1, {}, "hung_task", "", ""}};
  EXPECT_NE(clock_lag_reason(result, {8, 8}, endless_lag()), "");
  result.kernel_reports.push_back({2, {}, "kasan", "", ""});
  EXPECT_EQ(clock_lag_reason(result, {8, 8}, endless_lag()), "");
  result = late_fence();
  result.verdict = Verdict::pass;
  EXPECT_EQ(clock_lag_reason(result, {8, 8}, endless_lag()), "");
}

TEST(ClockDoubt, TrustsLostData) {
  const auto after_audit = [](const std::string& name, bool timed_out) {
    CaseRecord record;
    record.fail(FailureClass::timeout, "waited 20 s for the mount");
    record.add_metric(kHangMetric, 20);
    AuditResult audit;
    audit.name = name;
    audit.findings = {"what it found"};
    audit.timed_out = timed_out;
    record.audit(audit);
    CaseResult result;
    result.verdict = Verdict::fail;
    record.copy_to(result);
    return clock_lag_reason(result, {8, 8}, endless_lag());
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
    return clock_lag_reason(result, {8, 8}, endless_lag());
  };
  EXPECT_EQ(panicked("panic: stack-protector: Kernel stack is corrupted in: dlm_new_lockres"), "");
  EXPECT_NE(panicked("panic: softlockup: hung tasks"), "");
  CaseResult provoked = late_fence();
  provoked.kernel_reports = {{2, {}, "panic", "panic: panic forced after error", ""}};
  EXPECT_NE(clock_lag_reason(provoked, {8, 8}, endless_lag()), "") << "the case expected this panic";
}

TEST(ClockDoubt, ShortLagDoesNotExcuseALongHang) {
  CaseResult wait = failed_with({{.text = "waited", .kind = FindingKind::timeout}});
  wait.add_metric(kHangMetric, 120);
  CaseResult audit =
      failed_with({{.text = "waited", .kind = FindingKind::audit, .at = kFailedAt - 120s, .audit = "views"}});
  audit.audits.emplace_back().name = "views";
  audit.audits[0].timed_out = true;
  audit.audits[0].took = 120s;
  for (const CaseResult& result : {wait, audit}) {
    EXPECT_FALSE(is_retried(result, lag_of(59s)));
    EXPECT_TRUE(is_retried(result, lag_of(60s)));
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
