// SPDX-License-Identifier: GPL-2.0-or-later
// One row for each mechanism that can excuse a failure, with the verdict and the stored fields that result.
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "commands/run/omission_strategy.h"
#include "commands/run/xfstests_strategy.h"
#include "judge/bug_effects.h"
#include "report/conclusion.h"
#include "suite/test_result.h"
#include "xfstests/test_verdict.h"

namespace o2lab::verdict_table_test {

CaseResult case_with(const std::vector<std::string>& findings) {
  CaseResult out;
  out.suite = "A";
  out.name = "One";
  for (const std::string& text : findings) {
    out.verdict = Verdict::fail;
    out.failure = FailureClass::expectation;
    out.messages.push_back({.text = text, .kind = FindingKind::check});
  }
  return out;
}

CaseResult with_entry(CaseResult result, const std::string& expiry = "2099-01-01") {
  const TemporaryDir dir(testing::TempDir());
  write_file(
      dir.path() / "expected.toml",
      "[[expected]]\ncase = 'A.One'\nverdict = 'old'\nreason = 'why'\nlink = 'url'\nexpires = " + expiry);
  ExpectedFailures(dir.path() / "expected.toml", {"A.One"}, today(), nullptr).apply_to_result(result);
  return result;
}

enum class BugState { possible, recorded, fixed };

CaseResult with_bug(CaseResult result, BugState state = BugState::possible) {
  Bug bug;
  bug.id = "bug";
  bug.title = "title";
  bug.case_name = "A.One";
  bug.symptom.finding_regex = "old";
  bug.is_unfixed = true;
  ExpectedFailures known;
  known.excuse_known_bugs([&](const std::string&) {
    return state == BugState::fixed ? KernelBugs{.fixed = {bug}}
                                    : KernelBugs{{bug}, {}, state == BugState::recorded};
  });
  known.apply_to_result(result);
  return result;
}

CaseResult as_test_of_suite(TestResult test, const std::function<CaseResult(CaseResult)>& judge) {
  const TemporaryDir dir(testing::TempDir());
  apply_expected_failures_to_test(test, "A", "One", [&](CaseResult& one) {
    one.name = "One";
    one = judge(one);
  });
  write_tests_json({test}, dir.path());
  RunResult run;
  run.cases = {case_with({})};
  run.cases[0].suite = kExternalSuiteName;
  run.cases[0].dir = ".";
  return with_suite_tests_as_cases(run, dir.path()).cases.at(1);
}

CaseResult failed_xfstest(const std::string& output) {
  CaseResult out = case_with({"failed"});
  out.suite = kXfstestsSuite;
  out.name = "o2cb/generic/001";
  out.messages = xfstest_findings({.output = output, .golden_output = "ok\n"});
  return out;
}

/// The baseline has the output "old". Side 1 is a second run, and side 2 is a run on the unpatched kernel.
CaseResult in_xfstests(const std::string& output, int side) {
  NamedBaseline baseline{"file"};
  XfstestOutcome& known = baseline.outcomes[split_xfstest_name("o2cb/generic/001")] =
      outcome_of_xfstest(failed_xfstest("old\n")).value();
  known.note = "note";
  const RunArguments options;
  const ExpectedFailures expected;
  CaseResult result = failed_xfstest(output);
  XfstestsStrategy(options, expected, baseline, {}, {}, {}).on_result({.side = side}, result);
  return result;
}

CaseResult with_restored_step(CaseResult result) {
  const ExpectedFailures expected;
  result.add_metric(std::string(kOmittedStepPrefix) + "the step", 1);
  OmissionStrategy({}, expected, 1).on_result({.restored_step = "the step"}, result);
  return result;
}

CaseResult with_exit_code(int code) {
  RunResult run;
  run.cases = {case_with({"old"})};
  return with_verdicts_of_exit_code(run, code).cases.at(0);
}

CaseResult as_counted_test(bool is_known) {
  RunResult run;
  store_counted_tests(run, {{"A", "One", Verdict::fail, "why", is_known}});
  return with_counted_tests(run).cases.at(0);
}

std::string verdict_text(const CaseResult& stored) {
  const auto result = nlohmann::json(stored).get<CaseResult>();
  std::vector<std::string> parts{result.failed()               ? "fails"
                                 : result.failed_as_expected() ? "excused"
                                                               : "passes"};
  if (!result.expected.empty()) parts.push_back(result.expected);
  if (result.unexpected_pass) parts.emplace_back("unexpected pass");
  if (result.facts.contains(bug_effect::kAcceptedMetric)) parts.emplace_back("accepted");
  for (const auto& [id, effect] : result.known_bugs) parts.push_back(fmt::format("{}={}", id, effect));
  return fmt::to_string(fmt::join(parts, "; "));
}

TEST(VerdictTable, EachMechanismKeepsItsVerdict) {
  const CaseResult pass = case_with({}), old = case_with({"old"}), other = case_with({"new"}),
                   both = case_with({"old", "new"});
  const TestResult test{"t", TestResult::Outcome::fail, "old", "", {}},
      todo{"t", TestResult::Outcome::fail, "old", "TODO", {}};
  const auto entry = [](CaseResult one) { return with_entry(std::move(one)); };
  const auto bug = [](CaseResult one) { return with_bug(std::move(one)); };
  const std::vector<std::tuple<const char*, CaseResult, const char*>> rows{
      {"entry", with_entry(old), "excused; why (url); accepted"},
      {"entry, other finding", with_entry(other), "fails"},
      {"entry, further finding", with_entry(both), "fails"},
      {"entry, pass", with_entry(pass), "fails; why (url); unexpected pass"},
      {"expired entry", with_entry(old, "2000-01-01"), "fails"},
      {"bug", with_bug(old), "excused; title (cases/bugs/bug/bug.toml); bug=excused"},
      {"bug, other finding", with_bug(other), "fails"},
      {"bug, further finding", with_bug(both), "fails"},
      {"bug, pass", with_bug(pass), "passes; bug=gone"},
      {"recorded bug, pass", with_bug(pass, BugState::recorded),
       "fails; title (cases/bugs/bug/bug.toml); unexpected pass"},
      {"fixed bug", with_bug(old, BugState::fixed), "fails"},
      {"test of a suite, entry", as_test_of_suite(test, entry), "excused; why (url); accepted"},
      {"test of a suite, bug", as_test_of_suite(test, bug),
       "excused; title (cases/bugs/bug/bug.toml); bug=excused"},
      {"test that its suite expects to fail", as_test_of_suite(todo, entry), "excused; TODO"},
      {"xfstests baseline", in_xfstests("old\n", 1), "excused; note (file)"},
      {"xfstests baseline, other output", in_xfstests("new\n", 1), "fails"},
      {"xfstests, unpatched run", in_xfstests("new\n", 2),
       "excused; this is the run on the unpatched kernel"},
      {"restored step", with_restored_step(old), "excused; the case omits the step"},
      {"restored step, pass", with_restored_step(pass), "fails"},
      {"exit code 0", with_exit_code(0), "excused; the command ended with the exit code 0"},
      {"exit code 1", with_exit_code(1), "fails"},
      {"counted known failure", as_counted_test(true), "excused; why"},
      {"counted failure", as_counted_test(false), "fails"}};
  for (const auto& [mechanism, result, verdict] : rows) EXPECT_EQ(verdict_text(result), verdict) << mechanism;
}

}  // namespace o2lab::verdict_table_test
