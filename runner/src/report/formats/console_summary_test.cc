// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/console_summary.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "report/example_run_for_test.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/html/html.h"

namespace o2lab {
namespace console_summary_test {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

RunResult run_with_failure(FailureClass failure, std::string message) {
  RunResult run = example_run();
  run.cases.resize(1);
  run.cases[0].verdict = Verdict::fail;
  run.cases[0].failure = failure;
  run.cases[0].messages = {{std::move(message), "cases/a.cc", 7}};
  return run;
}

TEST(ConsoleSummary, MatchesTheStoredExample) {
  EXPECT_EQ(console_summary(example_run(), "results/20261122T155003Z-3f9a"),
            read_file(fs::path(O2LAB_TESTDATA) / "report/example.summary"));
}

TEST(ConsoleSummary, WarningOfAPassedCaseIsInEveryReport) {
  RunResult run = example_run();
  run.cases.resize(1);
  run.cases[0].warnings = {{"a.sh:2: cat <f failed"}};
  EXPECT_THAT(console_summary(run, "r"),
              HasSubstr("\nwarning   " + run.cases[0].full_name() + ": a.sh:2: cat <f failed\n"));
  EXPECT_THAT(console_summary(run, "r"), EndsWith("\n1 passed, 0 failed, 0 skipped\n"));
  EXPECT_THAT(results_as_ktap(run), HasSubstr("warning: a.sh:2: cat <f failed"));
  EXPECT_THAT(junit_xml(run), HasSubstr("warning: a.sh:2: cat &lt;f failed"));
  EXPECT_THAT(index_html(run, std::vector<CaseEvents>(1)), HasSubstr("Warning: a.sh:2: cat &lt;f failed"));
  EXPECT_EQ(nlohmann::json(run.cases[0]).get<CaseResult>().warnings, run.cases[0].warnings);
}

TEST(ConsoleSummary, AnAuditThatWarnsInManyCasesGetsOneLine) {
  RunResult run = example_run();
  run.cases.resize(1);
  run.cases[0].warnings = {{.text = "audit fence: node2 is not judged", .audit = "fence"}};
  EXPECT_THAT(console_summary(run, "r"), HasSubstr("node2 is not judged"));
  for (const char* name : {"Second", "Third"}) {
    run.cases.push_back(run.cases[0]);
    run.cases.back().name = name;
  }
  EXPECT_THAT(console_summary(run, "r"), HasSubstr("warning   audit fence lacked evidence in 3 cases"));
  EXPECT_THAT(console_summary(run, "r"), HasSubstr("incomplete; node2 is not judged")) << "a common reason";
  run.cases[2].warnings[0].text = "audit fence: node3 is not judged";
  EXPECT_THAT(console_summary(run, "r"), Not(HasSubstr("node2 is not judged")));
}

TEST(ConsoleSummary, LastLineHasTheCounts) {
  EXPECT_THAT(console_summary(RunResult{}, "r"), EndsWith("\n0 passed, 0 failed, 0 skipped\n"));
  RunResult run = example_run();
  run.cases.resize(1);
  const std::string text = console_summary(run, "r");
  EXPECT_THAT(text, EndsWith("\n1 passed, 0 failed, 0 skipped\n"));
  EXPECT_THAT(text, Not(HasSubstr("repeat")));
}

TEST(ConsoleSummary, ComparisonStartsWithItsSummaryAndNamesTheKernels) {
  RunResult run = run_with_failure(FailureClass::kernel, "node 3 died");
  run.cases[0].flavour = "stock@none";
  run.statistics = {{"comparisons", nlohmann::json::array()},
                    {"answer", {"A.B fails on stock@none", "A.C too"}}};
  const std::string text = console_summary(run, "r");
  EXPECT_THAT(text, testing::StartsWith("\nanswer    A.B fails on stock@none\n          A.C too\n"));
  EXPECT_THAT(text, HasSubstr("failed    " + run.cases[0].full_name() + " on patched@none\n"));
}

TEST(ConsoleSummary, ShowsTheMessageOfAnAssertion) {
  RunResult run =
      run_with_failure(FailureClass::expectation,
                       "Value of: seen\n  Actual: false\nExpected: true\nnode 2 never saw the file");
  EXPECT_THAT(console_summary(run, "r"), HasSubstr("node 2 never saw the file"));
  // Even if GoogleTest prints a lot before it.
  std::string much = "Expected equality of these values:";
  for (int line = 0; line < 40; ++line) much += fmt::format("\n  {}", line);
  run.cases[0].messages[0].text = much + "\nthe copies differ";
  const std::string text = console_summary(run, "r");
  EXPECT_THAT(text, HasSubstr("the copies differ"));
  EXPECT_LT(std::count(text.begin(), text.end(), '\n'), 20);
}

TEST(ConsoleSummary, ShowsTheFirstReportOfTheKernel) {
  RunResult run = run_with_failure(FailureClass::kernel, "node 1: double fault in f");
  run.cases[0].kernel_reports = {
      {1, {}, "oops", "double fault in f", "[ 1.5] Oops: double fault\n[ 1.5] RIP: f+0x1/0x2\n"}};
  run.cases.push_back(run.cases[0]);
  const std::string text = console_summary(run, "r");
  const std::string report = "| [ 1.5] Oops: double fault\n          | [ 1.5] RIP: f+0x1/0x2\n";
  EXPECT_THAT(text, HasSubstr(report));
  EXPECT_EQ(text.find(report), text.rfind(report)) << "that of the second case is only in its artefacts";
  for (int line = 0; line < 100; ++line) run.cases[0].kernel_reports[0].text += "x\n";
  EXPECT_THAT(console_summary(run, "r"), HasSubstr("| x\n          ...\n"));
}

TEST(ConsoleSummary, ShowsRealTimeAndLabTime) {
  RunResult run = example_run();
  run.cases.resize(1);
  run.cases[0].ended = run.cases[0].started + 47s;
  run.host["wall_s"] = "12.90";
  EXPECT_THAT(console_summary(run, "r"), Not(HasSubstr("real time")));
  run.host["clock"] = "auto";
  EXPECT_THAT(console_summary(run, "r"),
              HasSubstr("took      12.90 s real time, 47.00 s lab time (--clock auto)\n"));
}

TEST(ConsoleSummary, UsesColourOnlyWhenEnabled) {
  EXPECT_THAT(console_summary(example_run(), "r"), Not(HasSubstr("\x1b")));
  EXPECT_THAT(console_summary(example_run(), "r", {.columns = 80}),
              HasSubstr("\x1b[1;31m2 passed, 3 failed, 1 skipped\x1b[0m\n"));
}

TEST(ConsoleSummary, KeepsTheReasonAtTheEndOfALongMessage) {
  const RunResult run =
      run_with_failure(FailureClass::expectation, std::string(400, 'x') + ": Device or resource busy");
  EXPECT_THAT(console_summary(run, "r"), HasSubstr(": Device or resource busy\n"));
}

TEST(ConsoleSummary, RepeatsTheWarningsAboutTheInput) {
  RunResult run;
  run.statistics["input_warnings"] = nlohmann::json::array({"SERIES=a does not apply"});
  EXPECT_THAT(console_summary(run, "r"), HasSubstr("warning   SERIES=a does not apply\n"));
}

}  // namespace console_summary_test
}  // namespace o2lab
