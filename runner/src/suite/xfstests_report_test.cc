// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/xfstests_report.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace xfstests_report_test {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;
using Outcome = TestResult::Outcome;

const std::string kBegin = "FSTYP         -- ocfs2\nPLATFORM      -- Linux/x86_64 node1 6.12.121\n\n";
const std::string kTests =
    "generic/001 4s ...  3s\n"
    "generic/002       [not run] this test needs reflink\n"
    "generic/003 1s ... - output mismatch (see /x/results//generic/003.out.bad)\n"
    "    --- tests/generic/003.out\n"
    "    +++ /x/results//generic/003.out.bad\n"
    "    -atime changed\n";
const std::string kHead = "\nKernel version: 6.12.121\nTue Dec 22 10:00:00 UTC 2026\n";

TestReport read(const std::string& log, const std::string& output, const std::string& times = "") {
  return read_xfstests({{"/x/results", log, times}}, output);
}
/// "generic/001 pass", one for each test.
std::vector<std::string> results(const TestReport& report) {
  std::vector<std::string> out;
  for (const TestResult& one : report.tests) out.push_back(one.name + " " + name_of(one.outcome));
  return out;
}

TEST(XfstestsReport, ReadsTheSummaryAndTheReasons) {
  const TestReport report = read(
      "\r\nTue Dec 22 10:00:00 UTC 2026\r\nRan: generic/001 generic/002 generic/003\r\nNot run: generic/002\r\nFailures: generic/003\r\nFailed 1 of 3 tests\r\n",
      kBegin + kTests + "Ran: generic/001 generic/002 generic/003\nFailures: generic/003\n",
      "generic/001 3\ngeneric/003 2\ngeneric/009 7\n");
  ASSERT_EQ(report.tests.size(), 3U);
  EXPECT_EQ(report.tests[0], (TestResult{"generic/001", Outcome::pass, "", "", 3s}));
  EXPECT_EQ(report.tests[1],
            (TestResult{"generic/002", Outcome::skip, "this test needs reflink", "", Duration{}}));
  EXPECT_EQ(report.tests[2].outcome, Outcome::fail);
  EXPECT_EQ(report.tests[2].took, Duration{}) << "check.time has the time of an earlier pass";
  EXPECT_THAT(report.tests[2].text, StartsWith("1s ... - output mismatch"));
  EXPECT_THAT(report.tests[2].text, EndsWith("-atime changed"));
}

TEST(XfstestsReport, KilledRunIsReadFromItsOutput) {
  const TestReport report = read_xfstests({}, kBegin + kTests + "generic/004 2s ... ");
  EXPECT_THAT(results(report),
              ElementsAre("generic/001 pass", "generic/002 skip", "generic/003 fail", "generic/004 fail"));
  EXPECT_THAT(report.tests.back().text, HasSubstr("had not ended"));
}

TEST(XfstestsReport, TestInterruptedByASignalFails) {
  // `check` lists it under "Ran" only.
  const std::string summary = "Ran: generic/001 generic/004\nInterrupted!\nPassed all 2 tests\n";
  for (const char* begun : {"generic/004        ", "generic/004 2s ... "}) {
    const TestReport report =
        read(kHead + summary, fmt::format("{}generic/001 4s ...  3s\n{}{}", kBegin, begun, summary));
    EXPECT_THAT(results(report), ElementsAre("generic/001 pass", "generic/004 fail"));
    EXPECT_EQ(report.tests.back().text, "it had not ended when xfstests was interrupted");
  }
  EXPECT_THAT(results(read(kHead + summary, "")), ElementsAre("generic/001 pass", "generic/004 fail"))
      << "its output went elsewhere";
}

TEST(XfstestsReport, AnInterruptionBetweenTestsIsAProblem) {
  const std::string summary = "Ran: generic/001\nInterrupted!\nFailures: generic/001\nFailed 1 of 1 tests\n";
  EXPECT_THAT(read(kHead + summary, "").problems, ElementsAre("xfstests was interrupted"));
}

TEST(XfstestsReport, ASectionIsNamedAndCountsOnce) {
  const std::string first = kHead + "Ran: generic/001\nPassed all 1 tests\n";
  const std::string second = kHead + "Ran: generic/001\nFailures: generic/001\nFailed 1 of 1 tests\n";
  const std::string output = "SECTION       -- 4k\n" + kBegin + "generic/001 4s ...  3s\nRan: generic/001\n" +
                             "Passed all 1 tests\n\nSECTION       -- 1k\n" + kBegin +
                             "generic/001 3s ... [failed]\nRan: generic/001\nFailures: generic/001\n";
  for (const std::string& printed : {output, std::string()}) {
    const TestReport report = read_xfstests({{"/x/results", first + second, "generic/001 3\n"},
                                             {"/x/results/1k", second, ""},
                                             {"/x/results/4k", first, ""}},
                                            printed);
    EXPECT_THAT(results(report), ElementsAre("4k/generic/001 pass", "1k/generic/001 fail"));
    EXPECT_EQ(report.tests[0].took, 3s);
    EXPECT_EQ(report.tests[1].text, printed.empty() ? "" : "3s ... [failed]");
    EXPECT_THAT(report.problems, IsEmpty());
  }
  // Up to 2020 there was one log, without the names of the sections.
  EXPECT_THAT(results(read(first + second, output)),
              ElementsAre("4k/generic/001 pass", "1k/generic/001 fail"));
}

TEST(XfstestsReport, KilledSectionIsIncluded) {
  const std::string first = kHead + "Ran: generic/001\nPassed all 1 tests\n";
  const TestReport report = read_xfstests(
      {{"/x/results", first, ""}, {"/x/results/4k", first, ""}},
      "SECTION       -- 4k\n" + kBegin + "generic/001 4s ...  3s\nRan: generic/001\nPassed all 1 tests\n\n" +
          "SECTION       -- 1k\n" + kBegin + "generic/001 3s ...  3s\ngeneric/002        ");
  EXPECT_THAT(results(report),
              ElementsAre("4k/generic/001 pass", "1k/generic/001 pass", "1k/generic/002 fail"));
}

TEST(XfstestsReport, RepetitionsAreResults) {
  const std::string again = kHead + "Ran: generic/001\nPassed all 1 tests\n";  // check -i 2
  EXPECT_THAT(results(read(again + again, "")), ElementsAre("generic/001 pass", "generic/001 (2) pass"));
  const std::string output =  // check -L 1
      kBegin +
      "generic/001 4s ... [failed, exit status 1]\ngeneric/001 4s ...  3s\n"
      "generic/001 aggregate results across 2 runs: fail=1 (50.0%), pass=1 (50.0%)\n";
  const std::string failed = "Ran: generic/001\nFailures: generic/001\nFailed 1 of 1 tests\n";
  EXPECT_THAT(results(read(kHead + failed, output + failed)), ElementsAre("generic/001 fail"));
}

TEST(XfstestsReport, ExcludedTestsHaveNoResult) {
  EXPECT_THAT(results(read_xfstests({}, kBegin + "generic/001       [expunged]\ngeneric/002        2s\n")),
              ElementsAre("generic/002 pass"));
}

TEST(XfstestsReport, TimestampsAreStrippedFromReasons) {
  const TestReport report = read_xfstests(  // check -T
      {},
      kBegin +
          "generic/001        [10:00:01] [10:00:04] 3s\ngeneric/002        [10:00:04] [10:00:05] [not run]\n\tgeneric/002 -- this test needs reflink\n");
  EXPECT_THAT(results(report), ElementsAre("generic/001 pass", "generic/002 skip"));
  EXPECT_EQ(report.tests.back().text, "this test needs reflink");
}

TEST(XfstestsReport, RunWithoutTestsIsAProblem) {
  for (const std::string output : {"", "generic/001 \ngeneric/002 \n"})  // check -n
    EXPECT_THAT(read("\nTue Dec 22\n", kBegin + output).problems, ElementsAre("xfstests has run no test"));
}

}  // namespace xfstests_report_test
}  // namespace o2lab
