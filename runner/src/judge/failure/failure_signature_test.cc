// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/failure_signature.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "judge/results_for_test.h"

namespace o2lab {
namespace failure_signature_test {

CaseResult failed(FailureClass failure, const std::string& text, const std::string& report = {},
                  int node = 1) {
  CaseResult out;
  out.verdict = Verdict::fail;
  out.failure = failure;
  out.messages.push_back({text, "", 0});
  if (!report.empty()) out.kernel_reports.push_back({node, {}, "warning", report, ""});
  return out;
}

bool same(const CaseResult& one, const CaseResult& other) {
  return matches_failure_signature(signature_of(one), signature_of(other));
}

TEST(FailureSignature, IgnoresNumbersAndLastSeenState) {
  EXPECT_TRUE(
      same(failed(FailureClass::timeout, "waited 75.00 s for the end of node2 by panic; last seen: it runs"),
           failed(FailureClass::timeout, "waited 400 s for the end of node2 by panic; last seen: nothing")));
  EXPECT_TRUE(same(failed(FailureClass::expectation, "audit x: at 0xffff8880 28.271 s\nmore"),
                   failed(FailureClass::expectation, "audit x: at 0xffff9990 1.2 s")));
}

TEST(FailureSignature, IgnoresTheDirectoryOfAScript) {
  CaseResult one = failed(FailureClass::expectation, "got: one");
  CaseResult other = one;
  one.messages[0].file = "/tmp/steps.sh";
  other.messages[0].file = "cases/steps.sh";
  EXPECT_TRUE(same(one, other));
  other.messages[0].line = 7;
  EXPECT_FALSE(same(one, other));
}

TEST(FailureSignature, DiffersByTextClassAndReport) {
  EXPECT_FALSE(same(failed(FailureClass::timeout, "waited 75 s for the end of node2"),
                    failed(FailureClass::timeout, "waited 75 s for the mount on node2")));
  const auto of_class = [](FailureClass failure) {
    return recorded("A.a", [&](CaseRecord& record) { record.fail(failure, "x"); });
  };
  EXPECT_FALSE(same(of_class(FailureClass::timeout), of_class(FailureClass::expectation)));
  EXPECT_FALSE(same(failed(FailureClass::kernel, "node 1: WARNING in a", "WARNING in a"),
                    failed(FailureClass::kernel, "node 1: WARNING in b", "WARNING in b")));
  EXPECT_FALSE(same(failed(FailureClass::kernel, "node 1: WARNING in a", "WARNING in a"),
                    failed(FailureClass::kernel, "audit x: y")));
}

TEST(FailureSignature, SameReportOnAnotherNodeIsTheSameFailure) {
  EXPECT_TRUE(same(failed(FailureClass::kernel, "node 1: WARNING in a", "WARNING in a"),
                   failed(FailureClass::kernel, "node 3: WARNING in a (while: x)", "WARNING in a", 3)));
}

TEST(FailureSignature, IgnoresReportsThatDidNotFailTheCase) {
  EXPECT_TRUE(same(failed(FailureClass::timeout, "x", "hung task"), failed(FailureClass::timeout, "x")));
  EXPECT_FALSE(same(failed(FailureClass::kernel, "audit x: y", "expected"),
                    failed(FailureClass::kernel, "audit z: y", "expected")));
  CaseResult after_a_noted_one = failed(FailureClass::kernel, "node 1: WARNING in a", "hung task");
  after_a_noted_one.kernel_reports.push_back({1, {}, "warning", "WARNING in a", ""});
  EXPECT_TRUE(same(after_a_noted_one, failed(FailureClass::kernel, "node 1: WARNING in a", "WARNING in a")));
}

TEST(FailureSignature, ExpectationsAreIdentifiedByLocation) {
  const auto at = [](const std::string& text, int line) {
    CaseResult out = failed(FailureClass::expectation, text);
    out.messages.front().file = "cases/x.cc";
    out.messages.front().line = line;
    return out;
  };
  EXPECT_FALSE(same(at("Expected equality of these values:\n  a\n  1", 120),
                    at("Expected equality of these values:\n  b\n  1", 130)));
  EXPECT_TRUE(
      same(at("Expected: (a) != (b), actual: 3 vs 3", 120), at("Expected: (a) != (b), actual: 4 vs 4", 120)));
}

TEST(FailureSignature, MatchesAFindingThatIsNotTheFirst) {
  const CaseResult both = recorded("A.a", [](CaseRecord& record) {
    record_warning(record);
    record_kasan(record);
  });
  EXPECT_TRUE(same(both, recorded("A.a", record_kasan)));
  EXPECT_FALSE(same(recorded("A.a", record_warning), recorded("A.a", record_kasan)));
}

TEST(FailureSignature, SignatureOfAnEarlierReleaseIsComparedByText) {
  const auto stored = R"({"class": "TIMEOUT", "text": "waited # s for node2 to mount", "report": ""})"_json;
  EXPECT_TRUE(matches_failure_signature(signature_of(recorded("A.a", record_timeout)),
                                        stored.get<FailureSignature>()));
  EXPECT_FALSE(
      matches_failure_signature(signature_of(recorded("A.a", record_kasan)), stored.get<FailureSignature>()));
}

TEST(FailureSignature, SurvivesJson) {
  const FailureSignature one = signature_of(failed(FailureClass::kernel, "a", "b"));
  EXPECT_EQ(nlohmann::json(one).get<FailureSignature>(), one);
}

using testing::ElementsAre;

CaseKernelReport report(const std::string& title, const std::string& trace) {
  return {1,
          {},
          "warning",
          title,
          "[    1.123456][  T12] WARNING: CPU: 0 PID: 12\n[    1.123456][  T12] Call Trace:\n" + trace};
}

TEST(ReportFingerprint, SameReportOnAnotherNodeAndAtAnotherTime) {
  const CaseKernelReport one =
      report("WARNING in o2net_x",
             "[    1.123456][  T12]  <TASK>\n[    1.123456][  T12]  dump_stack_lvl+0x1/0x2\n"
             "[    1.123456][  T12]  o2net_y+0x12/0x34 [ocfs2_nodemanager]\n"
             "[    1.123456][  T12]  ? o2net_maybe+0x12/0x34 [ocfs2_nodemanager]\n"
             "[    1.123456][  T12]  process_one_work.isra.0+0x12/0x34\n"
             "[    1.123456][  T12]  worker_thread+0x12/0x34\n[    1.123456][  T12]  kthread+0x1/0x2\n");
  EXPECT_THAT(fingerprint_of(one).frames, ElementsAre("o2net_y", "process_one_work", "worker_thread"));
  EXPECT_EQ(fingerprint_of(one).trace(), "o2net_y < process_one_work < worker_thread");
  CaseKernelReport other = report(
      "WARNING in o2net_x",
      "<4>[   99.654321][ T7712]  o2net_y+0x99/0x34 [ocfs2_nodemanager]\n"
      "<4>[   99.654321][ T7712]  process_one_work+0x99/0x34\n<4>[   99.654321][ T7712]  worker_thread+0x99/0x34\n");
  other.node = 3;
  EXPECT_EQ(fingerprint_of(one), fingerprint_of(other));
}

TEST(ReportFingerprint, IgnoresNumbersInTheTitle) {
  EXPECT_EQ(fingerprint_of(report("BUG: a of pid 12 at ffff888012345678 after 0x3f s", "")).title,
            fingerprint_of(report("BUG: a of pid 7712 at ffff888099999999 after 0x40 s", "")).title);
  EXPECT_EQ(fingerprint_of(report("WARNING in o2hb_2 of ocfs2", "")).title, "WARNING in o2hb_2 of ocfs2");
}

TEST(ReportFingerprint, DiffersByTraceUnlessTruncated) {
  const auto known = [](const std::vector<std::string>& frames) {
    return ReportFingerprint{"WARNING in x", frames};
  };
  EXPECT_TRUE(is_same_report(known({"a", "b", "c"}), known({"a"})));
  EXPECT_TRUE(is_same_report(known({}), known({"a", "b", "c"})));
  EXPECT_FALSE(is_same_report(known({"a", "b", "c"}), known({"a", "d"})));
  EXPECT_FALSE(is_same_report({"WARNING in x", {"a"}}, {"WARNING in y", {"a"}}));
}

}  // namespace failure_signature_test
}  // namespace o2lab
