// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/kernel_findings.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fuzz/search.h"

namespace o2lab {
namespace fuzz_kernel_findings_test {

using testing::StartsWith;

CaseKernelReport report_of(const char* kind, int line = 334, const char* caller = "ocfs2_reflink") {
  return {1,
          {},
          kind,
          "WARNING in start_this_handle",
          fmt::format(
              "[ 35.177163] WARNING: CPU: 0 PID: 194 at fs/jbd2/transaction.c:{} start_this_handle+0x5/0x9\n"
              "[ 35.177163] Call Trace:\n"
              "[ 35.177163]  ? ocfs2_unreliable+0x111/0x310\n"
              "[ 35.177163]  jbd2_journal_start+0x1d/0x30 [jbd2]\n"
              "[ 35.177163]  ocfs2_start_trans+0x113/0x270 [ocfs2]\n"
              "[ 35.177163]  {}.isra.0+0x413/0xa40 [ocfs2]\n"
              "[ 35.177163]  ocfs2_ioctl+0x231/0x370 [ocfs2]\n",
              line, caller)};
}

ShrunkFinding shrunk_of(const CaseKernelReport& report, const std::string& operation = "node1 chmod a") {
  const FuzzFinding finding = first_kernel_finding({&report, 1}, 0, std::nullopt).value();
  return {parse_fuzz_program("volume ocfs2\n" + operation), finding, {finding.symptom}, 9, true};
}

/// The predicates pass through JSON, as they do on their way to a worker.
bool is_skipped_after(const ShrunkFinding& earlier, const ShrunkFinding& later) {
  return std::ranges::any_of(
      nlohmann::json(predicates_for("x", earlier)).get<std::vector<KnownFuzzBug>>(),
      [&](const KnownFuzzBug& one) { return one.matches(later.program, later.finding); });
}

TEST(FuzzKernelFindings, OnlyErrorsAfterADiskFaultAreIgnored) {
  const std::vector<CaseKernelReport> reports{
      {1, {}, "ocfs2_error", "before", ""}, {1, {}, "ocfs2_error", "after", ""}, {1, {}, "bug", "crash", ""}};
  EXPECT_EQ(first_kernel_finding(reports, 0, 1).value().symptom, "kernel-before");
  EXPECT_EQ(first_kernel_finding(reports, 1, 1).value().symptom, "kernel-crash");
  EXPECT_EQ(first_kernel_finding(reports, 1, std::nullopt).value().symptom, "kernel-after");
  EXPECT_FALSE(first_kernel_finding(reports, 3, std::nullopt).has_value());
}

TEST(FuzzKernelFindings, TheLineAndTheCallersTellCrashesWithOneTitleApart) {
  const ShrunkFinding first = shrunk_of(report_of("warning"));
  EXPECT_THAT(first.finding.detail,
              StartsWith("node 1: WARNING in start_this_handle\n"
                         "origin: fs/jbd2/transaction.c:334, ocfs2_start_trans, ocfs2_reflink\n"));
  EXPECT_TRUE(is_duplicate_of(first, first));
  EXPECT_TRUE(is_skipped_after(first, shrunk_of(report_of("warning"), "node1 unlink a")));
  for (const CaseKernelReport& other :
       {report_of("warning", 335), report_of("warning", 334, "ocfs2_write")}) {
    EXPECT_FALSE(is_skipped_after(first, shrunk_of(other)));
    EXPECT_FALSE(is_duplicate_of(first, shrunk_of(other)));
  }
}

TEST(FuzzKernelFindings, AHungTaskIsRecognisedOnlyWithItsOperations) {
  const ShrunkFinding first = shrunk_of(report_of("hung_task"));
  EXPECT_TRUE(is_skipped_after(first, first));
  EXPECT_FALSE(is_skipped_after(first, shrunk_of(report_of("hung_task"), "node1 unlink a")));
}

TEST(FuzzKernelFindings, ACrashIsNotHiddenByAFindingThatCameWithItsTitle) {
  const ShrunkFinding crash = shrunk_of(report_of("warning"));
  const ShrunkFinding earlier{
      crash.program, {"lost-data", ""}, {"lost-data", crash.finding.symptom}, 9, true};
  EXPECT_FALSE(is_skipped_after(earlier, crash));
  EXPECT_FALSE(is_duplicate_of(earlier, crash));
}

}  // namespace fuzz_kernel_findings_test
}  // namespace o2lab
