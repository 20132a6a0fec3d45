// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/conclusion.h"

#include <fmt/format.h>

#include <map>

#include "judge/excuse.h"

namespace o2lab {
namespace {

constexpr const char* kConclusionKey = "conclusion";
constexpr const char* kCountedTestsKey = "counted_tests";

CaseResult case_of_counted_test(const nlohmann::json& test) {
  CaseResult out;
  out.suite = test.at("suite");
  out.name = test.at("name");
  for (const Verdict verdict : {Verdict::fail, Verdict::skip})
    if (test.at("verdict") == name_of(verdict)) out.verdict = verdict;
  if (out.verdict == Verdict::fail) out.failure = FailureClass::expectation;
  if (out.verdict != Verdict::pass) out.messages.push_back({test.value("reason", "")});
  if (test.value("known", false)) excuse_failure(out, {Excuse::Kind::foreseen, test.value("reason", "")});
  return out;
}

}  // namespace

void store_conclusion(RunResult& run, const RunConclusion& result) {
  run.statistics[kConclusionKey] = {{"exit_code", result.exit_code}, {"headline", result.headline}};
}

std::optional<RunConclusion> conclusion_of(const RunResult& run) {
  const auto found = run.statistics.find(kConclusionKey);
  if (found == run.statistics.end()) return std::nullopt;
  return RunConclusion{found->at("exit_code"), found->at("headline")};
}

void store_counted_tests(RunResult& run, const std::vector<CountedTest>& tests) {
  nlohmann::json& out = run.statistics[kCountedTestsKey] = nlohmann::json::array();
  for (const CountedTest& test : tests)
    out.push_back({{"suite", test.suite},
                   {"name", test.name},
                   {"verdict", name_of(test.verdict)},
                   {"reason", test.reason},
                   {"known", test.is_known_failure}});
}

RunResult with_counted_tests(RunResult run) {
  if (!run.statistics.contains(kCountedTestsKey)) return run;
  std::map<std::string, CaseResult> first_trials;
  for (const CaseResult& one : std::exchange(run.cases, {})) {
    CaseResult& first = first_trials.emplace(one.full_name(), one).first->second;
    if (one.failed() && one.reason() != first.reason())
      first.messages.push_back({"a repetition failed with " + one.reason()});
  }
  for (const nlohmann::json& test : run.statistics[kCountedTestsKey]) {
    CaseResult& one = run.cases.emplace_back(case_of_counted_test(test));
    const auto trial = first_trials.extract(one.full_name());
    if (trial && (trial.mapped().verdict == one.verdict || trial.mapped().failed())) one = trial.mapped();
  }
  for (const auto& [name, one] : first_trials)
    if (one.failed()) run.cases.push_back(one);
  return run;
}

VerdictCounts count_tests(const RunResult& run) {
  if (!run.statistics.contains(kCountedTestsKey)) return count_results(run.cases);
  return count_results(with_counted_tests(run).cases);
}

RunResult with_verdicts_of_exit_code(RunResult run, int exit_code) {
  std::string text = fmt::format("the command ended with the exit code {}", exit_code);
  if (const auto conclusion = conclusion_of(run); conclusion && !conclusion->headline.empty())
    text += ": " + conclusion->headline;
  if (exit_code == 0) {
    for (CaseResult& one : run.cases) {
      if (!one.failed()) continue;
      one.verdict = Verdict::fail;
      excuse_failure(one, {Excuse::Kind::foreseen, text});
    }
    return run;
  }
  const VerdictCounts counts = count_results(run.cases);
  const bool shows_that_nothing_ran = counts.passed == 0 && verdict_of_exit_code(exit_code) == Verdict::skip;
  if (counts.failed > 0 || shows_that_nothing_ran || !run.unfinished.empty() || !run.unmet.empty())
    return run;
  CaseResult& result = run.cases.emplace_back();
  result.suite = "o2lab";
  result.name = "Result";
  result.verdict = exit_code == 1 ? Verdict::fail : Verdict::error;
  result.failure = exit_code == 3 ? FailureClass::infra : FailureClass::expectation;
  result.messages.push_back({text});
  return run;
}

Verdict verdict_of_exit_code(int exit_code) {
  constexpr int kNothingRan = 4, kGitBisectSkip = 125;
  if (exit_code == 0) return Verdict::pass;
  return exit_code == kNothingRan || exit_code == kGitBisectSkip ? Verdict::skip : Verdict::fail;
}

}  // namespace o2lab
