// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that each test of an external suite appears by name in the reports.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "report/example_run_for_test.h"
#include "report/formats/console_summary.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/html/html.h"
#include "suite/test_result.h"

namespace o2lab {
namespace suite_tests_test {

using testing::HasSubstr;
using testing::Not;

RunResult run_with_suite(int failed) {
  RunResult run = example_run();
  run.cases.resize(1);
  CaseResult& suite = run.cases.front();
  suite.suite = kExternalSuiteName;
  suite.name = "Demo";
  CaseResult test = suite;
  test.name = "Demo/fine";
  test.dir = suite.folder();
  run.cases.push_back(test);
  test.verdict = Verdict::fail;
  test.failure = FailureClass::expectation;
  test.messages = {{"<stale> & \xFF"}};
  for (int i = 0; i < failed; ++i) {
    test.name = fmt::format("Demo/t{}", i);
    run.cases.push_back(test);
  }
  return run;
}

TEST(SuiteTests, AreInEveryReport) {
  const RunResult run = run_with_suite(1);
  EXPECT_THAT(junit_xml(run), HasSubstr("name=\"Demo/t0\""));
  EXPECT_THAT(junit_xml(run), HasSubstr("&lt;stale&gt; &amp; \xEF\xBF\xBD"));
  EXPECT_THAT(results_as_ktap(run), HasSubstr("not ok 3 Demo/t0"));
  const std::string page = index_html(run, split_events_by_case(run, {}), {});
  EXPECT_THAT(page, HasSubstr("id=\"Suite.Demo/t0\""));
  EXPECT_THAT(page, HasSubstr("href=\"#Suite.Demo/t0\""));
  EXPECT_THAT(page, Not(HasSubstr("#Suite.Demo/fine"))) << "what passed leads to the suite";
  EXPECT_THAT(page, HasSubstr("&lt;stale&gt; &amp; "));
}

TEST(SuiteTests, ManyFailuresAreCountedOnTheConsole) {
  const std::string text = console_summary(run_with_suite(25), "results/x");
  EXPECT_THAT(text, HasSubstr("Suite.Demo/t19\n"));
  EXPECT_THAT(text, Not(HasSubstr("Suite.Demo/t20\n")));
  EXPECT_THAT(text, HasSubstr("5 more tests have failed"));
}

}  // namespace suite_tests_test
}  // namespace o2lab
