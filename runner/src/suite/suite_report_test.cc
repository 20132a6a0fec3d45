// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/suite_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace suite_report_test {

using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;

class SuiteReport : public testing::Test {
 protected:
  void write(const char* file, const std::string& text) {
    const fs::path path = dir_.path() / file;
    fs::create_directories(path.parent_path());
    write_file(path, text);
  }
  TestReport read() const {
    return read_suite_results({dir_.path() / "output", dir_.path() / "written", dir_.path() / "before"});
  }
  const TemporaryDir dir_{testing::TempDir()};
};

TEST_F(SuiteReport, IgnoresResultsFromBeforeTheRun) {
  write("before/results/check.log", "Ran: generic/001\nFailures: generic/001\n");
  write("written/results/check.log",
        "Ran: generic/001\nFailures: generic/001\nRan: generic/002\nPassed all 1 tests\n");
  write("output", "FSTYP         -- ocfs2\ngeneric/002 1s ...  2s\n");
  EXPECT_THAT(read().tests, ElementsAre(Field(&TestResult::name, "generic/002")));
}

TEST_F(SuiteReport, JunitFilesComeBeforeTap) {
  write("output", "1..1\nok 1 - tap\n");
  EXPECT_THAT(read().tests, ElementsAre(Field(&TestResult::name, "tap")));
  write("written/pom.xml", "<project/>");
  write("before/old.xml", "<testsuite><testcase name=\"old\"/></testsuite>");
  write("written/old.xml", "<testsuite><testcase name=\"old\"/></testsuite>");
  EXPECT_THAT(read().tests, ElementsAre(Field(&TestResult::name, "tap")));
  write("written/out/a.xml", "<testsuite><testcase name=\"a\"/></testsuite>");
  EXPECT_THAT(read().tests, ElementsAre(Field(&TestResult::name, "a")));
}

TEST_F(SuiteReport, OutputAloneHasNoTests) {
  write("output", "all is well\n");
  EXPECT_FALSE(read().has_tests_or_problems());
}

}  // namespace suite_report_test
}  // namespace o2lab
