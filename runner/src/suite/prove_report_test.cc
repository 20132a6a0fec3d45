// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/prove_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace prove_report_test {

using testing::ElementsAre;
using Outcome = TestResult::Outcome;

TEST(ProveReport, EachProgramIsATest) {
  const TestReport report = parse_perl_prove_output(
      "/suite/tests/link/00.t ... \n"
      "not ok 3 - tried 'link a b', expected 0, got EEXIST\n"
      "Failed 1/5 subtests \n"
      "/suite/tests/open/00.t ... ok\n"
      "/suite/tests/chflags/0.t .. skipped: not on Linux\n"
      "/suite/tests/open/01.t ... \n"
      "Dubious, test returned 1 (wstat 256, 0x100)\n"
      "No subtests run \n"
      "\n"
      "Test Summary Report\n"
      "-------------------\n"
      "/suite/tests/link/00.t (Wstat: 0 Tests: 5 Failed: 1)\n"
      "  Failed test:  3\n"
      "Files=4, Tests=52,  7 wallclock secs\n"
      "Result: FAIL\n");
  EXPECT_THAT(
      report.tests,
      ElementsAre(TestResult{"/suite/tests/link/00.t",
                             Outcome::fail,
                             "not ok 3 - tried 'link a b', expected 0, got EEXIST\nFailed 1/5 subtests",
                             "",
                             {}},
                  TestResult{"/suite/tests/open/00.t", Outcome::pass, "", "", {}},
                  TestResult{"/suite/tests/chflags/0.t", Outcome::skip, "not on Linux", "", {}},
                  TestResult{"/suite/tests/open/01.t",
                             Outcome::fail,
                             "Dubious, test returned 1 (wstat 256, 0x100)\nNo subtests run",
                             "",
                             {}}));
}

TEST(ProveReport, TimerAndVerboseOutputDoNotChangeResults) {
  const TestReport report = parse_perl_prove_output(
      "[10:00:01] t/a.t .. \n1..2\nok 1\nok\nok      120 ms ( 0.00 usr  0.01 sys)\n"
      "[10:00:01] t/b.t .. \n1..2\nok 1\nnot ok 2 - b\nFailed 1/2 subtests \n[10:00:02]\n");
  ASSERT_EQ(report.tests.size(), 2U);
  EXPECT_EQ(report.tests[0], (TestResult{"t/a.t", Outcome::pass, "", "", 120ms}));
  EXPECT_EQ(report.tests[1].text, "not ok 2 - b\nFailed 1/2 subtests");
}

TEST(ProveReport, ALongFailureKeepsItsCount) {
  std::string output = "t/a.t .. \n";
  for (int i = 1; i <= 999; ++i) output += "not ok " + std::to_string(i) + "\n";
  const std::string text = parse_perl_prove_output(output + "Failed 999/999 subtests \n").tests.at(0).text;
  EXPECT_THAT(text, testing::StartsWith("not ok 1\n"));
  EXPECT_THAT(text, testing::EndsWith("\nFailed 999/999 subtests"));
  EXPECT_LE(text.size(), kMaxTestTextBytes);
}

TEST(ProveReport, OtherOutputYieldsNoTests) {
  EXPECT_FALSE(parse_perl_prove_output("copying the files .. ok\n1..1\nok 1\n").has_tests_or_problems());
  EXPECT_FALSE(parse_perl_prove_output("").has_tests_or_problems());
}

}  // namespace prove_report_test
}  // namespace o2lab
