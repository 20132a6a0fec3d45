// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_trials.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <random>

#include "commands/try/simulated_try_for_test.h"

namespace o2lab::patch_trials_test {

/// Returns a result of `test` that fails with the text `failure`, or passes if that is empty.
CaseResult make_result(const std::string& test, const std::string& failure) {
  CaseResult out;
  out.suite = test.substr(0, test.find('.'));
  out.name = test.substr(test.find('.') + 1);
  if (failure.empty()) return out;
  out.verdict = failure == "error" ? Verdict::error : Verdict::fail;
  out.failure = FailureClass::expectation;
  out.messages = {{failure, "", 0, failure == "error" ? FindingKind::lab : FindingKind::check}};
  return out;
}

SimulatedTry::OutcomeFunction failing(const std::function<std::string(const PatchTrial&)>& how) {
  return [how](const PatchTrial& trial) { return TrialResults{make_result(trial.case_name, how(trial))}; };
}

const std::vector<std::string> kCases{"A.a", "B.b", "C.c"};

TEST(PatchTrialScheduler, RunsPassesOnceFailuresFourTimesAndSkipsCachedRuns) {
  PatchTrialScheduler plan({}, kCases);
  plan.use_cached_base_result("A.a", {make_result("A.a", "")});
  const SimulatedTry simulation(
      plan, failing([](const PatchTrial& trial) { return trial.case_name == "B.b" ? "old" : ""; }));
  EXPECT_EQ(simulation.runs, (std::map<std::string, int>{{"A.a", 1}, {"B.b", 8}, {"C.c", 2}}));
  EXPECT_EQ(simulation.found.failed_on_both, std::vector<std::string>{"B.b"});
  EXPECT_EQ(simulation.verdict(), PatchVerdict::no_difference);
}

/// Runs all trials that can start, and returns their number for each case.
std::map<std::string, int> run_ready_trials(PatchTrialScheduler& plan,
                                            const SimulatedTry::OutcomeFunction& outcome_of) {
  std::map<std::string, int> runs;
  while (const std::optional<PatchTrial> trial = plan.start_next_trial()) {
    ++runs[trial->case_name];
    plan.add_result(*trial, outcome_of(*trial));
  }
  return runs;
}

TEST(PatchTrialScheduler, OldAndRareFailuresAreRepeatedAfterTheHeldCasesAreReleased) {
  const auto outcomes = failing([](const PatchTrial& trial) {
    if (trial.case_name == "A.a") return "old";
    return trial.case_name == "B.b" && trial.applied_patch_count > 0 && trial.repetition == 0 ? "rare" : "";
  });
  PatchTrialScheduler plan({}, kCases);
  plan.hold_case("C.c");
  plan.postpone_doubtful_repetitions();
  EXPECT_EQ(run_ready_trials(plan, outcomes), (std::map<std::string, int>{{"A.a", 2}, {"B.b", 4}}));
  plan.release_held_cases();
  EXPECT_EQ(run_ready_trials(plan, outcomes),
            (std::map<std::string, int>{{"A.a", 6}, {"B.b", 8}, {"C.c", 2}}));
}

TEST(PatchTrialScheduler, PostponedFailureDoesNotDelayTheSameFailureOfAnotherCase) {
  PatchTrialScheduler plan({}, kCases);
  plan.postpone_doubtful_repetitions();
  run_ready_trials(
      plan, failing([](const PatchTrial& trial) {
        return trial.applied_patch_count > 0 && (trial.case_name == "B.b" || trial.repetition == 0) ? "new"
                                                                                                    : "";
      }));
  EXPECT_TRUE(plan.has_final_regression());
}

TEST(PatchTrialScheduler, FindingOfTheSweepIsNotPostponedAfterOnePass) {
  PatchTrialScheduler plan({}, {});
  plan.postpone_doubtful_repetitions();
  plan.add_case_after_first_run("A.a", {make_result("A.a", "new")});
  run_ready_trials(plan, failing([](const PatchTrial& trial) {
                     return trial.applied_patch_count > 0 && trial.repetition > 1 ? "new" : "";
                   }));
  EXPECT_TRUE(plan.has_final_regression());
}

TEST(PatchTrialScheduler, GrownCostLeadsTheAnswerAndKeepsTheExitCode) {
  const SimulatedTry simulation(PatchTrialScheduler({}, kCases), [](const PatchTrial& trial) {
    CaseResult result = make_result(trial.case_name, "");
    result.add_metric(kDiskWritesPerOp.key,
                      trial.case_name == "B.b" && trial.applied_patch_count > 0 ? 6 : 1);
    return TrialResults{result};
  });
  const std::string text = format_patch_summary(simulation.answer);
  EXPECT_TRUE(text.starts_with("It costs more. No other difference in 3 cases.")) << text;
  EXPECT_NE(text.find("B.b: 6.00 disk writes per operation instead of 1.00"), std::string::npos) << text;
  EXPECT_EQ(text.find("A.a"), std::string::npos) << text;
  EXPECT_EQ(patch_result_json(simulation.answer).at("costs").size(), 3U);
  EXPECT_EQ(exit_code(simulation.verdict()), 0);
}

TEST(PatchTrialScheduler, ATrialThatDoesNotFitWaits) {
  PatchTrialScheduler plan({}, kCases);
  EXPECT_EQ(plan.start_next_trial().value().applied_patch_count, 1U);
  EXPECT_FALSE(plan.start_next_trial([](const std::string& test) { return test != "A.a"; }));
  const PatchTrial held = plan.start_next_trial([](const std::string&) { return true; }).value();
  EXPECT_EQ(held.case_name, "A.a");
  EXPECT_EQ(held.applied_patch_count, 0U);
}

TEST(PatchTrialScheduler, ConfirmedRegressionEndsTheRun) {
  const SimulatedTry simulation(
      {{}, kCases},
      failing([](const PatchTrial& trial) { return trial.applied_patch_count > 0 ? "new" : ""; }), 1);
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
  EXPECT_EQ(simulation.runs, (std::map<std::string, int>{{"A.a", 12}}));
  EXPECT_EQ(simulation.found.differences.at(0).finding_counts.rates_in_paired_trials[kWithPatch].failed, 5);
  EXPECT_EQ(simulation.found.cases_not_run, 2U);
}

TEST(PatchTrialScheduler, RepeatsOnlyOneOfSeveralCasesWithTheSameFailure) {
  const SimulatedTry simulation(
      {{.keep_going = true}, kCases},
      failing([](const PatchTrial& trial) { return trial.applied_patch_count > 0 ? "new" : ""; }), 1);
  ASSERT_EQ(simulation.found.differences.size(), 1U);
  EXPECT_EQ(simulation.found.differences[0].similar_cases, (std::vector<std::string>{"B.b", "C.c"}));
  EXPECT_EQ(simulation.runs.at("C.c"), 2);
}

TEST(PatchTrialScheduler, FlakyFailureDoesNotHideAnIdenticalRegression) {
  for (const size_t labs : {1U, 2U, 8U}) {
    const SimulatedTry simulation(
        {{}, kCases}, failing([](const PatchTrial& trial) {
          return trial.applied_patch_count > 0 &&
                         (trial.case_name == "C.c" || trial.step == PatchTrial::Step::first_run)
                     ? "new"
                     : "";
        }),
        labs);
    EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
    EXPECT_EQ(simulation.found.differences.at(0).case_name, "C.c");
  }
}

TEST(PatchTrialScheduler, BaseFailureDoesNotHideADifferentFailure) {
  const SimulatedTry simulation({{}, {"A.a"}}, failing([](const PatchTrial& trial) {
                                  return trial.applied_patch_count > 0 ? "new" : "old";
                                }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::inconclusive);
  EXPECT_EQ(simulation.found.differences.at(0).state, PatchDifference::State::masked_on_base);
  EXPECT_TRUE(simulation.found.differences.at(0).base_fails_differently);
}

TEST(PatchTrialScheduler, FailureThatDoesNotRecurIsInconclusive) {
  const SimulatedTry simulation(
      {{}, {"A.a"}}, failing([](const PatchTrial& trial) {
        return trial.applied_patch_count > 0 && trial.step == PatchTrial::Step::first_run ? "once" : "";
      }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::inconclusive);
  EXPECT_EQ(simulation.runs.at("A.a"), 12);
  EXPECT_GE(simulation.found.differences.at(0).run_pairs_needed, 40);
}

TEST(PatchTrialScheduler, StaleCachedPassDoesNotBlameThePatch) {
  PatchTrialScheduler plan({}, {"A.a"});
  plan.use_cached_base_result("A.a", {make_result("A.a", "")});
  EXPECT_EQ(SimulatedTry(plan, failing([](const PatchTrial&) { return "now"; }), 1).verdict(),
            PatchVerdict::inconclusive);
}

TEST(PatchTrialScheduler, ReportsFixesAndInfrastructureErrors) {
  EXPECT_EQ(SimulatedTry({{}, kCases}, failing([](const PatchTrial& trial) {
                           return trial.applied_patch_count == 0 ? "old" : "";
                         }))
                .verdict(),
            PatchVerdict::fixes);
  EXPECT_EQ(SimulatedTry({{}, kCases}, failing([](const PatchTrial& trial) {
                           return trial.applied_patch_count > 0 && trial.case_name == "B.b" ? "error" : "";
                         }))
                .verdict(),
            PatchVerdict::host_failed);
}

TEST(PatchTrialScheduler, TestsOfASuiteAreComparedOneByOne) {
  const SimulatedTry simulation({{}, {"Suite.s"}}, [](const PatchTrial& trial) {
    return TrialResults{make_result("Suite.s", "exit 1"), make_result("Suite.s/old", "wrong"),
                        make_result("Suite.s/new", trial.applied_patch_count > 0 ? "wrong" : "")};
  });
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
  ASSERT_EQ(simulation.found.differences.size(), 1U);
  EXPECT_EQ(simulation.found.differences[0].example_failed_run.name, "s/new");
}

/// Returns the results of a suite. `tests` maps each test to its failure, and `suite_failure` fails the suite
/// itself.
TrialResults suite_of(const std::map<std::string, std::string>& tests,
                      const std::string& suite_failure = "") {
  TrialResults out{make_result("Suite.s", suite_failure)};
  if (!suite_failure.empty()) out[0].messages[0].kind = FindingKind::audit;
  std::vector<std::string> failed;
  for (const auto& [name, failure] : tests) {
    out.push_back(make_result("Suite.s/" + name, failure));
    if (!failure.empty()) failed.push_back(name);
  }
  if (failed.empty()) return out;
  out[0] = make_result("Suite.s", fmt::format("{} of {} tests failed: {}", failed.size(), tests.size(),
                                              fmt::join(failed, ", ")));
  if (!suite_failure.empty()) out[0].messages.push_back({.text = suite_failure, .kind = FindingKind::audit});
  return out;
}

SimulatedTry simulate_suite(const TrialResults& without, const TrialResults& with) {
  return {{{}, {"Suite.s"}},
          [&](const PatchTrial& trial) { return trial.applied_patch_count > 0 ? with : without; }};
}

TEST(PatchTrialScheduler, FailedTestCountIsNotASeparateFailure) {
  const TrialResults two = suite_of({{"a", "short read"}, {"b", "old"}}),
                     one = suite_of({{"a", ""}, {"b", "old"}});
  EXPECT_TRUE(
      format_patch_summary(simulate_suite(two, one).answer).starts_with("It fixes Suite.s/a. Without"));
  EXPECT_TRUE(format_patch_summary(simulate_suite(one, two).answer)
                  .starts_with("It breaks Suite.s/a:\n\n  short read\n"));
  EXPECT_EQ(simulate_suite(one, one).found.failed_on_both, std::vector<std::string>{"Suite.s"});
}

TEST(PatchTrialScheduler, FailingTestDoesNotHideAFailureOfTheSuite) {
  const SimulatedTry simulation =
      simulate_suite(suite_of({{"a", "old"}}), suite_of({{"a", "old"}}, "fsck finds damage"));
  EXPECT_TRUE(
      format_patch_summary(simulation.answer).starts_with("It breaks Suite.s:\n\n  fsck finds damage\n"));
}

TEST(PatchTrialScheduler, ATestThatTheBaseNeverReachesIsNotBroken) {
  const TrialResults oops = suite_of({{"a", ""}}, "oops");
  const SimulatedTry simulation = simulate_suite(oops, suite_of({{"a", ""}, {"b", "old"}}));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::fixes);
  EXPECT_NE(format_patch_summary(simulation.answer).find("failed, never reached on the baseline: Suite.s/b"),
            std::string::npos);
  EXPECT_EQ(simulate_suite(oops, suite_of({{"a", ""}, {"b", "old"}}, "oops")).verdict(),
            PatchVerdict::inconclusive);
  EXPECT_EQ(simulate_suite(suite_of({{"a", ""}}), suite_of({{"a", ""}, {"b", "new"}})).verdict(),
            PatchVerdict::breaks);
}

TEST(PatchTrialScheduler, FindsTheCulpritInASeries) {
  for (size_t culprit = 1; culprit <= 5; ++culprit) {
    const auto outcomes =
        failing([&](const PatchTrial& trial) { return trial.applied_patch_count >= culprit ? "new" : ""; });
    const SimulatedTry simulation({{.patches = 5}, kCases}, outcomes);
    EXPECT_EQ(std::pair(simulation.found.first_suspect_patch, simulation.found.last_suspect_patch),
              std::pair(culprit, culprit));
    if (culprit != 3) continue;
    const SimulatedTry with_gap({{.patches = 5}, kCases}, outcomes, 2, 3);
    EXPECT_EQ(std::pair(with_gap.found.first_suspect_patch, with_gap.found.last_suspect_patch),
              std::pair(size_t{3}, size_t{4}));
  }
}

TEST(PatchTrialScheduler, UnrelatedBaseFailureDoesNotExcuseARareCrash) {
  const SimulatedTry simulation({{}, {"A.a"}}, failing([](const PatchTrial& trial) {
                                  if (trial.applied_patch_count == 0)
                                    return trial.repetition == 1 ? "flake" : "";
                                  return trial.step == PatchTrial::Step::first_run ? "crash" : "";
                                }),
                                1);
  EXPECT_EQ(simulation.verdict(), PatchVerdict::inconclusive);
}

TEST(PatchTrialScheduler, UnrelatedFailureDoesNotMisleadTheBisection) {
  std::set<size_t> flaked;
  const SimulatedTry simulation(
      {{.patches = 5}, {"A.a"}}, failing([&](const PatchTrial& trial) {
        if (trial.applied_patch_count >= 4) return "crash";
        return trial.applied_patch_count > 0 && flaked.insert(trial.applied_patch_count).second ? "flake"
                                                                                                : "";
      }),
      1);
  EXPECT_FALSE(flaked.empty());
  EXPECT_EQ(std::pair(simulation.found.first_suspect_patch, simulation.found.last_suspect_patch),
            std::pair(size_t{4}, size_t{4}));
}

TEST(PatchTrialScheduler, TestMissingFromTheSuiteDoesNotPass) {
  const SimulatedTry simulation({{}, {"Suite.s"}}, [](const PatchTrial& trial) {
    TrialResults out{make_result("Suite.s", ""), make_result("Suite.s/clone", "")};
    if (trial.applied_patch_count > 0) out.pop_back();
    return out;
  });
  ASSERT_EQ(simulation.found.results_without_verdict.size(), 1U);
  EXPECT_EQ(simulation.found.results_without_verdict[0].name, "s/clone");
  EXPECT_NE(exit_code(simulation.verdict()), 0);
}

TEST(PatchTrialScheduler, ASuiteThatSkipsAllItsTestsIsInconclusive) {
  TrialResults skipped = suite_of({{"a", ""}});
  skipped[1].verdict = Verdict::skip;
  EXPECT_EQ(simulate_suite(skipped, skipped).verdict(), PatchVerdict::inconclusive);
}

TEST(PatchTrialScheduler, ErrorsInTheRepetitionsOfAnApparentFixAreInconclusive) {
  const SimulatedTry simulation({{}, {"A.a"}}, failing([](const PatchTrial& trial) {
                                  return trial.applied_patch_count == 0              ? "old"
                                         : trial.step == PatchTrial::Step::first_run ? ""
                                                                                     : "error";
                                }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::inconclusive);
}

TEST(PatchTrialScheduler, SingleBaseFailureDoesNotHideAConsistentRegression) {
  const SimulatedTry simulation(
      {{}, kCases}, failing([](const PatchTrial& trial) {
        return trial.applied_patch_count > 0 || trial.step == PatchTrial::Step::first_run ? "same" : "";
      }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
}

TEST(PatchTrialScheduler, InfrastructureErrorDoesNotConfirmABaseFailure) {
  const auto verdict_after_errors = [](unsigned errors) {
    return SimulatedTry({{}, kCases}, failing([&](const PatchTrial& trial) {
                          if (trial.case_name != "A.a") return "";
                          if (trial.applied_patch_count > 0 || trial.step == PatchTrial::Step::first_run)
                            return "same";
                          return trial.repetition <= errors ? "error" : "";
                        }))
        .verdict();
  };
  EXPECT_EQ(verdict_after_errors(1), PatchVerdict::breaks);
  EXPECT_EQ(verdict_after_errors(99), PatchVerdict::inconclusive);
}

TEST(PatchTrialScheduler, AFlakyCaseSeldomBlamesAPatch) {
  std::mt19937 random(1);
  int blamed = 0;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const SimulatedTry simulation({{.seed = seed}, {"A.a"}}, failing([&](const PatchTrial&) {
                                    return random() % 3 == 0 ? "flake" : "";
                                  }));
    if (simulation.verdict() == PatchVerdict::breaks) ++blamed;
  }
  EXPECT_LE(blamed, 4);
}

TEST(PatchTrialScheduler, BaseThatFailsTwiceByChanceDoesNotClearThePatch) {
  const SimulatedTry simulation({{}, kCases}, failing([](const PatchTrial& trial) {
                                  const bool fails = trial.applied_patch_count > 0 || trial.repetition <= 1;
                                  return trial.case_name == "A.a" && fails ? "same" : "";
                                }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
}

}  // namespace o2lab::patch_trials_test
