// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/tap_report.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace tap_report_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// "pass a", "fail b (known): text".
std::vector<std::string> tests(std::string_view output) {
  std::vector<std::string> out;
  for (const TestResult& one : read_tap(output).tests)
    out.push_back(fmt::format("{} {}{}{}{}", name_of(one.outcome), one.name,
                              one.known_failure_reason.empty() ? "" : " (" + one.known_failure_reason + ")",
                              one.text.empty() ? "" : ": ", one.text));
  return out;
}

TEST(TapReport, ReadsWhatTestProgramsWrite) {
  EXPECT_THAT(
      tests("TAP version 13\n1..5\n"
            "ok 1 - two writers meet\n"
            "not ok 2 - fixes #12\n#   Failed test 'fixes #12'\n#   at t/lock.t line 3.\n"
            "ok 3 # SKIP no reflink here\n"
            "not ok 4 - quota # TODO not yet\n"
            "ok\n"),
      ElementsAre("pass two writers meet", "fail fixes #12:   Failed test 'fixes #12'\n  at t/lock.t line 3.",
                  "skip test 3: no reflink here", "fail quota (not yet)", "pass test 5"));
}

TEST(TapReport, AcceptsCrLfAndAByteOrderMark) {
  const TestReport report = read_tap("\xEF\xBB\xBFTAP version 13\r\n1..2\r\nok 1 - a\r\nok 2 - a\r\n");
  ASSERT_EQ(report.tests.size(), 2U);
  EXPECT_EQ(report.tests[0].name, "a");
  EXPECT_EQ(report.tests[1].name, "a (2)") << "names are unique";
  EXPECT_THAT(report.problems, IsEmpty());
}

TEST(TapReport, SubtestsArePrefixedWithTheirParentName) {
  EXPECT_THAT(tests("TAP version 14\n1..3\n# Subtest: lock\n    1..2\n    ok 1 - read\n    not ok 2 - write\n"
                    "      ---\n      message: stale\n      ...\n"
                    "not ok 1 - lock\nok 2 - plain\n    1..1\n    ok 1 - only\nnot ok 3 - late\n"),
              ElementsAre("pass lock/read", "fail lock/write: message: stale", "pass plain", "pass late/only",
                          "fail late"));
}

TEST(TapReport, ReadsKtap) {
  EXPECT_THAT(
      tests("KTAP version 1\n1..1\n  KTAP version 1\n  1..3\n  ok 1 clean\n"
            "  # expected 1, got 2\n  not ok 2 count\n  not ok 3 slow # TIMEOUT 45 s\n"
            "not ok 1 ocfs2\n"),
      ElementsAre("pass ocfs2/clean", "fail ocfs2/count: expected 1, got 2", "fail ocfs2/slow: 45 s"));
}

TEST(TapReport, XfailIsAKnownFailure) {
  EXPECT_THAT(
      tests("KTAP version 1\n1..3\nnot ok 1 quota # XFAIL not yet\nok 2 # XFAIL leak from the parent\n"
            "not ok 3 locks # XFAIL\n"),
      ElementsAre("fail quota (not yet)", "pass leak from the parent", "fail locks (marked as TODO)"));
}

TEST(TapReport, ReportsMissingResults) {
  EXPECT_THAT(read_tap("1..7\nok 1\nok 2\n").problems, ElementsAre("7 tests were planned, 2 have a result"));
  EXPECT_THAT(read_tap("ok 1\nBail out! no volume\n").problems,
              ElementsAre("the suite has bailed out: no volume"));
  EXPECT_THAT(read_tap("TAP version 13\nSegmentation fault\n").problems, ElementsAre(HasSubstr("no test")));
  EXPECT_THAT(read_tap("ok 1\nok 2\n").problems, IsEmpty()) << "a plan may be missing";
  EXPECT_THAT(read_tap("  1..2\n# Subtest: x\n").problems,
              ElementsAre("2 tests were planned, 0 have a result"));
}

TEST(TapReport, OtherOutputIsNotTap) {
  EXPECT_FALSE(read_tap("copying\nok then\nnot ok at all\n1..a\n").has_tests_or_problems());
  EXPECT_FALSE(read_tap("").has_tests_or_problems());
  EXPECT_FALSE(read_tap("1..0\n").has_tests_or_problems()) << "nothing was planned";
  EXPECT_THAT(tests("1..0 # SKIP no MPI\n"), ElementsAre("skip all: no MPI"));
}

TEST(TapReport, HugeOutputKeepsAllTestsAndShortTexts) {
  std::string output = "1..20000\n";
  for (int i = 1; i <= 20000; ++i) output += fmt::format("{}ok {} - t{}\n", i == 5 ? "not " : "", i, i);
  output.insert(output.find("ok 6"), std::string(3, '#') + std::string(1 << 20, 'x') + "\n# more\n");
  const TestReport report = read_tap(output);
  EXPECT_EQ(report.tests.size(), 20000U);
  EXPECT_LE(report.tests[4].text.size(), kMaxTestTextBytes + 1);
  EXPECT_THAT(report.problems, IsEmpty());
}

}  // namespace tap_report_test
}  // namespace o2lab
