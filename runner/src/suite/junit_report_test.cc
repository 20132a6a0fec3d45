// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/junit_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace junit_report_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Outcome = TestResult::Outcome;

TEST(JunitReport, ReadsNestedSuites) {
  const TestReport report = read_junit(
      "\xEF\xBB\xBF<?xml version=\"1.0\" encoding=\"UTF-8\"?>\r\n"
      "<testsuites><testsuite name=\"outer\"><testsuite name=\"inner\">\r\n"
      "<testcase classname=\"Lock\" name=\"Shared\" time=\"1.5\"/>\r\n"
      "<testcase classname=\"Lock\" name=\"Lock.Upgraded\" time=\"nan\"><failure message=\"stale &lt;data&gt;\"><![CDATA[stale <data>\nat line 3]]></failure></testcase>\r\n"
      "</testsuite><testcase name=\"quota\"><skipped/></testcase><testcase name=\"quota\"><error message=\"no device\"/></testcase></testsuite></testsuites>",
      "a.xml");
  ASSERT_EQ(report.tests.size(), 4U);
  EXPECT_EQ(report.tests[0], (TestResult{"Lock.Shared", Outcome::pass, "", "", 1500ms}));
  EXPECT_EQ(report.tests[1],
            (TestResult{"Lock.Upgraded", Outcome::fail, "stale <data>\nat line 3", "", Duration{}}));
  EXPECT_EQ(report.tests[2], (TestResult{"quota", Outcome::skip, "", "", Duration{}}));
  EXPECT_EQ(report.tests[3], (TestResult{"quota (2)", Outcome::fail, "no device", "", Duration{}}));
  EXPECT_THAT(report.problems, IsEmpty());
}

TEST(JunitReport, ReportsUnreadableFiles) {
  EXPECT_THAT(read_junit("<testsuite><testcase name=\"a\"/>", "results/a.xml").problems,
              ElementsAre(HasSubstr("results/a.xml: not complete: ")));
  EXPECT_THAT(read_junit("<testsuite/>", "a.xml").problems,
              ElementsAre("a.xml: a JUnit file without a test"));
}

TEST(JunitReport, OtherFilesHaveNoTests) {
  EXPECT_FALSE(read_junit("<project><testcase name=\"a\"/></project>", "pom.xml").has_tests_or_problems());
  EXPECT_FALSE(read_junit("<project>", "broken.xml").has_tests_or_problems());
  EXPECT_FALSE(read_junit("", "empty.xml").has_tests_or_problems());
}

}  // namespace junit_report_test
}  // namespace o2lab
