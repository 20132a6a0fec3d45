// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/conclusion.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"
#include "judge/results_for_test.h"
#include "report/outcome.h"
#include "report/write.h"

namespace o2lab::conclusion_test {

using testing::HasSubstr;

class ReportsAgree : public testing::Test {
 protected:
  void expect_reports(const CaseResult& only_case, int exit_code, const std::string& header,
                      const std::string& junit) {
    run_.cases = {only_case};
    store_conclusion(run_, {exit_code, "a <result>"});
    write_run_reports(run_, std::vector<CaseEvents>(1), dir_.path());
    EXPECT_EQ(exit_code_of(read_run(dir_.path())), exit_code);
    EXPECT_THAT(file("index.html"), HasSubstr("<header class=\"" + header + "\"><h1>a &lt;result&gt;</h1>"));
    EXPECT_THAT(file("junit.xml"), HasSubstr(junit));
    EXPECT_THAT(file("summary.md"), HasSubstr("Exit code " + std::to_string(exit_code) + ".** `a <result>`"));
  }
  std::string file(const char* name) const { return read_file(dir_.path() / name); }

  const TemporaryDir dir_{testing::TempDir()};
  RunResult run_;
};

TEST_F(ReportsAgree, WhenASweepHasFinishedNoPoint) {
  store_counted_tests(run_, {{"Sweep", "S/a"}, {"Sweep", "S/b"}});
  expect_reports(recorded("Sweep.S"), 4, "none", R"(tests="2" failures="0" errors="0" skipped="2")");
  for (const char* name : {"summary.md", "index.html"})
    EXPECT_THAT(file(name), HasSubstr("0 passed, 0 failed, 2 skipped"));
}

TEST_F(ReportsAgree, WhenAFailureIsTheWantedResult) {
  expect_reports(recorded("S.A", record_warning), 0, "pass",
                 R"(tests="1" failures="0" errors="0" skipped="1")");
}

TEST_F(ReportsAgree, WhenAPassIsNoSuccess) {
  expect_reports(recorded("S.A"), 1, "fail", R"(tests="2" failures="1" errors="0")");
  expect_reports(recorded("S.A"), 4, "none", R"(tests="2" failures="0" errors="1")");
}

}  // namespace o2lab::conclusion_test
