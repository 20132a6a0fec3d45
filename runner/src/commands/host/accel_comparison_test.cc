// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/host/accel_comparison.h"

#include <gtest/gtest.h>

#include "base/text/strings.h"
#include "judge/fencing/fence_interval.h"

namespace o2lab {
namespace accel_comparison_test {

using Outcome = AccelComparison::Outcome;

RunResult run_with_fence(Duration real_time, Duration fence_time) {
  RunResult run;
  CaseResult& one = run.cases.emplace_back();
  one.suite = "Fencing";
  one.name = "Split";
  one.host_time = real_time;
  one.intervals = {make_interval(fence_interval_name(2, "quorum"), fence_time, 93s, 103s)};
  return run;
}

class AccelComparisonTest : public testing::Test {
 protected:
  AccelComparison compare() const { return compare_accelerator_runs(tcg_, kvm_); }
  RunResult tcg_ = run_with_fence(9s, 95s), kvm_ = run_with_fence(3s, 97s);
};

TEST_F(AccelComparisonTest, KvmMustBeFaster) {
  EXPECT_EQ(compare().outcome, Outcome::kvm_is_better);
  EXPECT_TRUE(contains(compare().table, "95.0    97.0    node2: fault to quorum reset\n")) << compare().table;
  kvm_ = run_with_fence(10s, 97s);
  EXPECT_EQ(compare().outcome, Outcome::kvm_is_worse);
}

TEST_F(AccelComparisonTest, FenceTimesMustAgreeEvenWithinTheirBounds) {
  kvm_ = run_with_fence(3s, 102s);
  EXPECT_EQ(compare().outcome, Outcome::kvm_is_worse);
  EXPECT_EQ(compare().reason, "Fencing.Split: a fence after 95.0 s under TCG, 102.0 s under KVM");
}

TEST_F(AccelComparisonTest, VerdictsMustAgree) {
  for (const Verdict verdict : {Verdict::error, Verdict::skip, Verdict::fail}) {
    kvm_.cases[0].verdict = verdict;
    EXPECT_EQ(compare().outcome, Outcome::kvm_is_worse) << name_of(verdict);
  }
  kvm_.cases[0].expected = "a known race";
  EXPECT_EQ(compare().outcome, Outcome::kvm_is_better);
}

TEST_F(AccelComparisonTest, PassAfterARetryDoesNotCount) {
  kvm_.cases[0].add_metric(kHostRetriesMetric, 1);
  EXPECT_EQ(compare().reason, "Fencing.Split: pass under TCG, retry under KVM");
}

TEST_F(AccelComparisonTest, FailuresMustHaveTheSameFindingsAndNoRetry) {
  CaseResult &tcg = tcg_.cases[0], &kvm = kvm_.cases[0];
  tcg.verdict = kvm.verdict = Verdict::fail;
  tcg.messages = kvm.messages = {{"waited for the mount", "", 0, FindingKind::timeout}};
  kvm.messages.push_back({"wrong size", "", 0, FindingKind::check});
  EXPECT_EQ(compare().reason, "Fencing.Split: only under KVM: wrong size");
  std::swap(tcg.messages, kvm.messages);
  EXPECT_EQ(compare().reason, "Fencing.Split: only under TCG: wrong size");
  kvm.messages = tcg.messages;
  kvm.add_metric(kHostRetriesMetric, 1);
  EXPECT_EQ(compare().reason, "Fencing.Split: fail under TCG, retry under KVM");
}

TEST_F(AccelComparisonTest, ErrorUnderTcgHidesNoDifferenceOfAnotherCase) {
  kvm_.cases[0].verdict = Verdict::fail;
  tcg_.cases.emplace_back().verdict = Verdict::error;
  kvm_.cases.emplace_back();
  EXPECT_EQ(compare().outcome, Outcome::kvm_is_worse);
}

TEST_F(AccelComparisonTest, RunsWithoutPassesProveNothing) {
  for (const Verdict verdict : {Verdict::error, Verdict::skip, Verdict::fail}) {
    tcg_.cases[0].verdict = kvm_.cases[0].verdict = verdict;
    EXPECT_EQ(compare().outcome, Outcome::inconclusive) << name_of(verdict);
  }
}

TEST_F(AccelComparisonTest, UnfinishedRunProvesNothing) {
  tcg_.unfinished = "the disk is full";
  EXPECT_EQ(compare().outcome, Outcome::inconclusive);
}

}  // namespace accel_comparison_test
}  // namespace o2lab
