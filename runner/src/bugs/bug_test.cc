// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/bug.h"

#include <gtest/gtest.h>

#include "base/refusal_for_test.h"
#include "caseapi/case_spec.h"
#include "commands/repro/reproduction.h"
#include "judge/results_for_test.h"

namespace o2lab {
namespace bug_test {

void nothing(Lab&) {}
const bool kRegistered = [] {
  CaseSpec spec;
  spec.suite = "BugTest";
  spec.name = "Shows";
  return register_case(spec, &nothing, {});
}();

constexpr const char* kValidBugToml = R"(
title = "a title"
source = ["CVE-1"]
case = "BugTest.Shows"
kernels = ["debug", "lab"]
[symptom]
verdict = "stuck for [0-9]+ s"
console = "^BUG: "
[bad]
series_end = "none"
[good]
[expect]
rate = 0.25
one_run = "40 s"
)";

Bug parse(const std::string& text) {
  EXPECT_TRUE(kRegistered);
  return parse_bug(text, "/nowhere/some-bug/bug.toml");
}

std::string parse_error_with(const std::string& from, const std::string& to) {
  std::string text = kValidBugToml;
  text.replace(text.find(from), from.size(), to);
  return input_error_of([&] { parse(text); });
}

TEST(Bug, ParsesBugToml) {
  const Bug bug = parse(kValidBugToml);
  EXPECT_EQ(bug.id, "some-bug");
  EXPECT_EQ(bug.reproducing_flavours, (std::vector<std::string>{"debug", "lab"}));
  EXPECT_EQ(bug.bad_kernel.description(), "the unpatched kernel");
  EXPECT_EQ(bug.good_kernel.description(), "the patched kernel");
  EXPECT_EQ(bug.trial_duration, 40s);
}

TEST(Bug, KernelsMayDifferInOneFix) {
  const std::string end = "series_end = \"none\"";
  std::string text = kValidBugToml;
  text.replace(text.find(end), end.size(), "without = [\"0001\"]");
  EXPECT_EQ(parse(text).bad_kernel.description(), "the patched kernel without fix 0001");
  EXPECT_NE(
      parse_error_with(end, "without = [\"append\"]").find("bad.without: append: name a fix by its number"),
      std::string::npos);
}

TEST(Bug, ErrorsNameFileAndLine) {
  EXPECT_EQ(
      parse_error_with("title = ", "titel = "),
      "/nowhere/some-bug/bug.toml:2: titel: unknown table or key; valid names are title, source, case, other_cases, kernels, linux, also, fuzz, logged, [symptom], [bad], [good], [expect], [affects], [status]");
  EXPECT_EQ(parse_error_with("rate = 0.25", "rate = 0"),
            "/nowhere/some-bug/bug.toml:13: expect.rate: 0 is out of range 0.0001..1");
  EXPECT_NE(parse_error_with("BugTest.Shows", "BugTest.No").find("BugTest.No: there is no such case"),
            std::string::npos);
  EXPECT_NE(
      parse_error_with("\"^BUG: \"", "\"(\"").find("symptom.console: is not a valid regular expression"),
      std::string::npos);
  EXPECT_NE(
      parse_error_with("[good]", "[good]\nseries_end = \"none\"").find("good: is the same kernel as [bad]"),
      std::string::npos);
  EXPECT_NE(parse_error_with("[good]", "[good]\npatches = [\"no.patch\"]").find("no.patch: no such file"),
            std::string::npos);
  EXPECT_NE(parse_error_with("verdict = \"stuck for [0-9]+ s\"\nconsole = \"^BUG: \"", "")
                .find("has neither console nor verdict"),
            std::string::npos);
}

TEST(Bug, CalculatesRunsNeeded) {
  Bug bug;
  bug.reproduction_rate = 1;
  EXPECT_EQ(bug.runs_needed_to_reproduce(), 3) << "one clean run does not prove that the bug is gone";
  bug.reproduction_rate = 0.5;
  EXPECT_EQ(bug.runs_needed_to_reproduce(), 7);  // 0.5^7 = 0.0078
  bug.reproduction_rate = 0.0001;
  EXPECT_EQ(bug.runs_needed_to_reproduce(), 10000);
}

CaseResult failed(const std::string& text) {
  CaseResult out;
  out.verdict = Verdict::fail;
  out.failure = FailureClass::expectation;
  out.messages.push_back({text, "", 0});
  return out;
}

TEST(Bug, IsReproducedOnlyByAFailureWithTheSymptom) {
  const Bug bug = parse(kValidBugToml);
  EXPECT_EQ(find_symptom(bug.symptom, failed("first\nnode2 stuck for 12 s"), "/nowhere"),
            "node2 stuck for 12 s");
  EXPECT_FALSE(find_symptom(bug.symptom, failed("something else"), "/nowhere"));
  CaseResult passed;
  passed.messages.push_back({"stuck for 12 s", "", 0});
  EXPECT_FALSE(find_symptom(bug.symptom, passed, "/nowhere"));
  CaseResult report = failed("x");
  report.kernel_reports.push_back({2, {}, "bug", "BUG: a", "[  1.0] here\nBUG: a\n"});
  EXPECT_EQ(find_symptom(bug.symptom, report, "/nowhere"), "BUG: a");
}

TEST(BugReproduction, ReproducingTheBugOnTheBadKernelIsASuccess) {
  BugReproduction trial(parse(kValidBugToml), true);
  const CaseResult shown = trial.add_result(true, failed("stuck for 1 s"), "/nowhere");
  EXPECT_EQ(shown.verdict, Verdict::pass);
  EXPECT_EQ(shown.messages.front().text, "the bug reproduced, as expected on this kernel: stuck for 1 s");
  EXPECT_FALSE(trial.needs_another_run(true)) << "the bug has shown";
  // At a rate of 1/4, 17 runs reproduce the bug with 99 % probability, so 17 clean runs are needed.
  for (int run = 0; run < 17; ++run) {
    EXPECT_EQ(trial.answer(), BugReproduction::Answer::inconclusive) << run;
    EXPECT_TRUE(trial.needs_another_run(false)) << run;
    trial.add_result(false, CaseResult(), "/nowhere");
  }
  EXPECT_TRUE(trial.is_complete());
  EXPECT_EQ(trial.exit_code(), 0);
  EXPECT_EQ(
      trial.verdict(),
      "reproduced: some-bug: 1 of 1 runs, 100 % [2.5 to 100 %] on the unpatched kernel; 0 of 17 runs, 0 % [0 to 25.4 %] on the patched kernel");
}

TEST(BugReproduction, CountsOtherFailuresAndErrorsSeparately) {
  BugReproduction trial(parse(kValidBugToml), false);
  EXPECT_EQ(trial.add_result(true, failed("another"), "/nowhere").verdict, Verdict::fail);
  CaseResult error = failed("lab broke");
  error.verdict = Verdict::error;
  trial.add_result(true, error, "/nowhere");
  EXPECT_EQ(trial.exit_code(), 3);
  EXPECT_EQ(trial.tally(true).trials(), 1);
  EXPECT_EQ(trial.tally(true).text(StoppingRule::fixed),
            "0 of 1 runs, 0 % [0 to 79.3 %], 1 with another failure: CASE: another, 1 without a verdict");
}

TEST(BugReproduction, AFurtherSymptomIsNoOtherFailureButCannotReplaceTheSymptom) {
  const auto reproductions = [](const std::string& failure, const FurtherSymptom& further) {
    Bug bug = parse(kValidBugToml);
    bug.further_symptoms = {further};
    CaseResult result = failed(failure);
    result.messages.front().kind = FindingKind::timeout;
    result.messages.push_back({.text = "record 9 is lost", .kind = FindingKind::audit});
    BugReproduction trial(bug, false);
    trial.add_result(true, result, "/nowhere");
    return trial.tally(true).reproduced;
  };
  const Symptom lost{"", "is lost"};
  EXPECT_EQ(reproductions("stuck for 1 s", {{"*"}, lost}), 1);
  EXPECT_EQ(reproductions("another", {{"*"}, lost}), 0);
  EXPECT_EQ(reproductions("stuck for 1 s", {{"Other.Case"}, lost}), 0);
  EXPECT_EQ(reproductions("stuck for 1 s", {{"*"}, lost, {"not logged"}}), 0);
  EXPECT_EQ(reproductions("stuck for 1 s", {{"*"}, lost, {}, {.before = "6.1"}}), 0);
}

TEST(BugReproduction, SymptomWithAnUnrelatedFindingCountsAsOtherFailure) {
  const Bug bug = parse(kValidBugToml);
  const auto with = [](FindingKind kind, const std::string& text) {
    CaseResult out = failed("stuck for 1 s");
    out.messages.front().kind = FindingKind::timeout;
    Finding other{text};
    other.kind = kind;
    other.nodes = {2};
    other.seen = text;
    out.messages.push_back(std::move(other));
    return out;
  };
  BugReproduction trial(bug, false);
  const CaseResult lost = trial.add_result(true, with(FindingKind::audit, "record 9 is lost"), "/nowhere");
  EXPECT_EQ(lost.verdict, Verdict::fail);
  EXPECT_NE(lost.messages.front().text.find("together with another failure"), std::string::npos);
  EXPECT_EQ(trial.tally(true).first_other_failure, "record 9 is lost");
  EXPECT_EQ(trial.tally(true).reproduced, 0);
  CaseResult panicked = with(FindingKind::kernel_report, "kernel BUG in dlm_x");
  panicked.kernel_reports = {{2, {}, "bug", "kernel BUG in dlm_x", "BUG: a\n"},
                             {2, {}, "panic", "panic: Fatal exception", "Kernel panic\n"}};
  panicked.messages.push_back(panicked.messages.back());
  panicked.messages.back().text = panicked.messages.back().seen = "panic: Fatal exception";
  EXPECT_TRUE(unexplained_findings({bug.symptom}, panicked).empty());
  panicked.kernel_reports[0].text = "another\n";
  EXPECT_EQ(unexplained_findings({bug.symptom}, panicked).size(), 2U);
  trial.add_result(true, with(FindingKind::check, "how the case saw it"), "/nowhere");
  EXPECT_EQ(trial.tally(true).reproduced, 1);
}

TEST(BugReproduction, ARunThatPassedAfterTheSymptomIsNotClean) {
  BugReproduction trial(parse(kValidBugToml), true);
  const auto stuck = [](CaseRecord& record) { record.fail(FailureClass::timeout, "stuck for 1 s"); };
  trial.add_result(false, passed_after("A.a", stuck), "/nowhere");
  trial.add_result(false, passed_after("A.a", record_hung_task), "/nowhere");
  EXPECT_EQ(trial.tally(false).clean, 0);
  trial.add_result(false, passed_after("A.a", record_timeout), "/nowhere");
  EXPECT_EQ(trial.tally(false).clean, 1);
  EXPECT_NE(trial.verdict().find("a retried attempt had: stuck for 1 s"), std::string::npos);
}

TEST(BugReproduction, GoodKernelMustNotReproduceTheBug) {
  BugReproduction trial(parse(kValidBugToml), true);
  trial.add_result(true, failed("stuck for 1 s"), "/nowhere");
  EXPECT_EQ(trial.add_result(false, failed("stuck for 2 s"), "/nowhere").verdict, Verdict::fail);
  EXPECT_EQ(trial.exit_code(), 1);
  EXPECT_TRUE(trial.is_complete());
  EXPECT_NE(trial.verdict().find("reproduced, but the good kernel is not clean: "), std::string::npos);
}

TEST(BugReproduction, NotReproducedNeedsEnoughRuns) {
  BugReproduction trial(parse(kValidBugToml), false);
  for (int run = 0; run < 16; ++run) trial.add_result(true, CaseResult(), "/nowhere");
  EXPECT_TRUE(trial.needs_another_run(true));
  EXPECT_EQ(trial.exit_code(), 3);
  EXPECT_NE(trial.verdict().find("cannot tell: "), std::string::npos);
  trial.add_result(true, CaseResult(), "/nowhere");
  EXPECT_TRUE(trial.is_complete());
  EXPECT_EQ(trial.exit_code(), 1);
  EXPECT_NE(trial.verdict().find("not reproduced: "), std::string::npos);
}

TEST(BugReproduction, GivesUpAfterRunsWithoutVerdict) {
  BugReproduction trial(parse(kValidBugToml), true);
  CaseResult error = failed("lab broke");
  error.verdict = Verdict::error;
  for (int run = 0; run < 3; ++run) {
    EXPECT_TRUE(trial.needs_another_run(true)) << run;
    trial.add_result(true, error, "/nowhere");
  }
  EXPECT_FALSE(trial.needs_another_run(true)) << "a lab that always fails is given up";
  EXPECT_EQ(trial.exit_code(), 3);
  EXPECT_NE(trial.verdict().find("cannot tell: some-bug: none of 3 runs had a verdict"), std::string::npos);
}

TEST(BugReproduction, GivesUpAfterOtherFailures) {
  BugReproduction trial(parse(kValidBugToml), false);
  for (int run = 0; run < 3; ++run) {
    EXPECT_TRUE(trial.needs_another_run(true)) << run;
    trial.add_result(true, failed("another"), "/nowhere");
  }
  EXPECT_FALSE(trial.needs_another_run(true)) << "the other failure hides the bug";
  EXPECT_EQ(trial.exit_code(), 3);
  BugReproduction fixed(parse(kValidBugToml), false, 3);
  for (int run = 0; run < 3; ++run) fixed.add_result(true, failed("another"), "/nowhere");
  EXPECT_EQ(fixed.exit_code(), 3);
}

TEST(BugReproduction, RunsAFixedNumberOfTrials) {
  BugReproduction trial(parse(kValidBugToml), true, 2);
  for (int run = 0; run < 2; ++run) {
    EXPECT_TRUE(trial.needs_another_run(true) && trial.needs_another_run(false)) << run;
    trial.add_result(true, failed("stuck for 1 s"), "/nowhere");
    trial.add_result(false, CaseResult(), "/nowhere");
  }
  EXPECT_TRUE(trial.is_complete());
  EXPECT_EQ(trial.exit_code(), 0);
  EXPECT_NE(trial.verdict().find("17 runs would be needed to be 99 % sure"), std::string::npos);
}

}  // namespace bug_test
}  // namespace o2lab
