// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/headline.h"

#include <gmock/gmock.h>
#include <gtest/gtest-spi.h>

#include "base/files/temporary_dir.h"
#include "judge/failure/blocked_tasks.h"
#include "judge/failure/failure_evidence.h"
#include "judge/failure/failure_signature.h"
#include "judge/results_for_test.h"

namespace o2lab::headline_test {

/// Takes the message from GoogleTest itself, so that a new format of it fails the test.
std::string reason_of(const std::function<void()>& assertion) {
  testing::TestPartResultArray parts;
  {
    const testing::ScopedFakeTestPartResultReporter reporter(&parts);
    assertion();
  }
  return recorded("S.A",
                  [&](CaseRecord& record) {
                    record.fail(FailureClass::expectation, parts.GetTestPartResult(0).summary());
                  })
      .reason();
}

TEST(Headline, OfAnAssertionHasItsExplanationAndValues) {
  const std::vector<int> downs{2};
  const std::string text = "a\nb";
  EXPECT_EQ(reason_of([&] { EXPECT_TRUE(downs.empty()) << "node 1 missed node 2"; }),
            "CASE: node 1 missed node 2: downs.empty() is false");
  EXPECT_EQ(reason_of([&] { EXPECT_EQ(downs[0], 3); }), "CASE: downs[0] (2) differs from 3");
  EXPECT_EQ(reason_of([&] { EXPECT_EQ(text, "a\nc") << "stale"; }),
            R"(CASE: stale: text ("a\nb") differs from "a\nc")");
  EXPECT_EQ(reason_of([&] { EXPECT_THAT(text, testing::HasSubstr("c")); }),
            R"(CASE: text is "a\nb", expected: has substring "c")");
  EXPECT_EQ(reason_of([&] { EXPECT_GT(downs[0], 2) << "few"; }),
            "CASE: few: expected (downs[0]) > (2), actual: 2 vs 2");
  EXPECT_EQ(reason_of([] { ADD_FAILURE() << "no fence"; }), "CASE: no fence");
}

TEST(Headline, AnExpectedReportIsNotTheFailingOne) {
  const CaseResult result = recorded("S.A", [](CaseRecord& record) {
    record.expect_report(ReportKind::warning, "dlm");
    record_warning(record);
    record_kasan(record);
  });
  EXPECT_EQ(failing_report_of(result), &result.kernel_reports.at(1));
}

constexpr const char* kLocks = R"(== gfs2/web:data/glocks
G:  s:SH n:5/18 f:Iqob t:SH d:EX/0 a:0 v:0 r:3 m:200
== task 88 o2hb-753B764ECD
[<0>] o2hb_do_disk_heartbeat+0x1a/0x20 [ocfs2_nodemanager]
== task 231 umount
[<0>] gfs2_gl_hash_clear+0x10f/0x130 [gfs2]
[<0>] gfs2_put_super.cold+0x18d/0x220 [gfs2]
)";

TEST(BlockedTasks, AStuckRecoveryExplainsTheOtherTasks) {
  const auto with_recovery_in = [](const std::string& function) {
    return functions_of_hang(
        parse_task_stacks(kLocks + ("== task 9 (dlm_reco-753B76)\n[<0>] " + function + "+0x1/0x2\n"), 1));
  };
  EXPECT_EQ(with_recovery_in("dlm_remaster_locks"), std::set<std::string>{"dlm_remaster_locks"});
  EXPECT_EQ(with_recovery_in("dlm_recovery_thread"), std::set<std::string>{"gfs2_gl_hash_clear"});
}

TEST(FailureEvidence, ATimeoutNamesTheBlockedFunctionAndKeepsItsText) {
  const TemporaryDir dir(testing::TempDir());
  write_file(dir.path() / "node2.locks", kLocks);
  const CaseResult before = recorded("S.A", record_timeout);
  CaseResult result = before;
  result.nodes = 2;
  add_failure_evidence(result, {}, dir.path());
  result = nlohmann::json(result).get<CaseResult>();
  EXPECT_EQ(result.reason(), "TIMEOUT: hang in gfs2_gl_hash_clear: waited 20 s for node2 to mount");
  EXPECT_EQ(result.messages.back().text,
            "blocked tasks:\n| node2 umount: gfs2_gl_hash_clear < gfs2_put_super");
  EXPECT_EQ(failures_of(result), failures_of(before));
}

TEST(FailureEvidence, AFailedMountHasItsErrorAndTheKernelLinesOfItsStep) {
  const std::string advice = "dmesg(1) may have more information after failed mount system call.";
  CaseResult result = recorded("S.A", [&](CaseRecord& record) { record_script_failure(record, 3, advice); });
  const TimePoint at = result.messages[0].at.value();
  EventLog log;
  log.add(at - 3s, 1, event_type::kConsoleLine, {{"text", "[    1.000000] before the step"}});
  log.add(at - 2s, 0, event_type::kCaseStep, {{"text", "mount"}});
  log.add(at - 1s, 1, event_type::kConsoleLine, {{"text", "[    3.000000] gfs2: Unknown on-disk format"}});
  log.add(at, 0, event_type::kFailedCommandOutput,
          {{"lines", std::vector<std::string>{"mount: wrong fs type", advice}}});
  log.add(at + 1s, 1, event_type::kConsoleLine, {{"text", "[    5.000000] after the failure"}});
  add_failure_evidence(result, log.since(0, [](const Event&) { return true; }), "");
  EXPECT_EQ(result.reason(), "CASE: mount: wrong fs type");
  EXPECT_EQ(
      result.messages.back().text,
      "what led to it, in seconds from the failure:\n|   -1.0 node1 kernel: gfs2: Unknown on-disk format");
}

}  // namespace o2lab::headline_test
