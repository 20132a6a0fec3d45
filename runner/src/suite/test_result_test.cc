// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/test_result.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace test_result_test {

using Outcome = TestResult::Outcome;

TEST(TestResult, EachTestBecomesASeparateResult) {
  const TemporaryDir dir(testing::TempDir());
  RunResult run;
  run.cases.resize(2);
  CaseResult& suite = run.cases[0];
  suite.suite = kExternalSuiteName;
  suite.name = "Demo";
  suite.flavour = "stock";
  suite.dir = "cases/Suite.Demo.2";
  suite.started = TimePoint(10s);
  EXPECT_EQ(with_suite_tests_as_cases(run, dir.path()), run) << "it has no tests";
  fs::create_directories(dir.path() / suite.dir);
  write_tests_json({{"a", Outcome::pass, "", "", 2s},
                    {"b/c", Outcome::fail, "stale \xFF", "", {}},
                    {"d", Outcome::fail, "", "not yet", {}, true, {{"a-bug", "excused"}}},
                    {"e", Outcome::skip, "no MPI", "", {}}},
                   dir.path() / suite.dir);
  const RunResult all = with_suite_tests_as_cases(run, dir.path());
  ASSERT_EQ(all.cases.size(), 6U);
  EXPECT_EQ(all.cases[0], suite);
  EXPECT_FALSE(is_external_suite_test(all.cases[0]));
  EXPECT_TRUE(is_external_suite_test(all.cases[1]));
  EXPECT_EQ(all.cases[1].full_name(), "Suite.Demo/a");
  EXPECT_EQ(all.cases[1].duration(), 2s);
  EXPECT_EQ(all.cases[1].flavour, "stock");
  EXPECT_TRUE(all.cases[2].failed());
  EXPECT_EQ(all.cases[2].folder(), suite.dir);
  EXPECT_TRUE(all.cases[3].failed_as_expected());
  EXPECT_EQ(all.cases[3].known_bugs.at("a-bug"), "excused");
  EXPECT_EQ(all.cases[4].reason(), "no MPI");
  EXPECT_EQ(with_suite_tests_as_cases(all, dir.path()), all) << "a stored run has them already";

  EXPECT_FALSE(all.cases[3].facts.contains("accepted_failure"));
  write_tests_json({{"d", Outcome::fail, "", "listed with --expected", {}, true}}, dir.path() / suite.dir);
  EXPECT_TRUE(with_suite_tests_as_cases(run, dir.path()).cases[1].facts.contains("accepted_failure"));
}

TEST(TestResult, KeepsARemarkOfTheJudge) {
  TestResult test{"a", Outcome::fail, "got EIO", "", {}};
  apply_expected_failures_to_test(test, kExternalSuiteName, "Demo",
                                  [](CaseResult& one) { one.messages.push_back({"not excused"}); });
  EXPECT_EQ(test.text, "got EIO\nnot excused");
}

}  // namespace test_result_test
}  // namespace o2lab
