// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_trials.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <random>

#include "commands/try/played_for_test.h"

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

Played::World failing(const std::function<std::string(const PatchTrial&)>& how) {
  return [how](const PatchTrial& trial) { return TrialResults{make_result(trial.test, how(trial))}; };
}

const std::vector<std::string> kCases{"A.a", "B.b", "C.c"};

TEST(PatchTrials, RunsPassesOnceFailuresTwiceAndSkipsCachedRuns) {
  PatchTrials plan({}, kCases);
  plan.know_without("A.a", {make_result("A.a", "")});
  const Played simulation(plan,
                          failing([](const PatchTrial& trial) { return trial.test == "B.b" ? "old" : ""; }));
  EXPECT_EQ(simulation.runs, (std::map<std::string, int>{{"A.a", 1}, {"B.b", 4}, {"C.c", 2}}));
  EXPECT_EQ(simulation.found.fail_alike, std::vector<std::string>{"B.b"});
  EXPECT_EQ(simulation.verdict(), PatchVerdict::no_difference);
}

TEST(PatchTrials, ATrialThatDoesNotFitWaits) {
  PatchTrials plan({}, kCases);
  EXPECT_EQ(plan.next().value().patches, 1U);
  EXPECT_FALSE(plan.next([](const std::string& test) { return test != "A.a"; }));
  const PatchTrial held = plan.next([](const std::string&) { return true; }).value();
  EXPECT_EQ(held.test, "A.a");
  EXPECT_EQ(held.patches, 0U);
}

TEST(PatchTrials, ConfirmedRegressionEndsTheRun) {
  const Played simulation({{}, kCases},
                          failing([](const PatchTrial& trial) { return trial.patches > 0 ? "new" : ""; }), 1);
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
  EXPECT_EQ(simulation.runs, (std::map<std::string, int>{{"A.a", 12}}));
  EXPECT_EQ(simulation.found.differences.at(0).tally.paired[kWithPatch].failed, 5);
  EXPECT_EQ(simulation.found.not_run, 2U);
}

TEST(PatchTrials, RepeatsOnlyOneOfSeveralCasesWithTheSameFailure) {
  const Played simulation({{.keep_going = true}, kCases},
                          failing([](const PatchTrial& trial) { return trial.patches > 0 ? "new" : ""; }), 1);
  ASSERT_EQ(simulation.found.differences.size(), 1U);
  EXPECT_EQ(simulation.found.differences[0].alike, (std::vector<std::string>{"B.b", "C.c"}));
  EXPECT_EQ(simulation.runs.at("C.c"), 2);
}

TEST(PatchTrials, FlakyFailureDoesNotHideAnIdenticalRegression) {
  for (const size_t labs : {1U, 2U, 8U}) {
    const Played simulation(
        {{}, kCases}, failing([](const PatchTrial& trial) {
          return trial.patches > 0 && (trial.test == "C.c" || trial.step == PatchTrial::Step::look) ? "new"
                                                                                                    : "";
        }),
        labs);
    EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
    EXPECT_EQ(simulation.found.differences.at(0).test, "C.c");
  }
}

TEST(PatchTrials, BaseFailureDoesNotHideADifferentFailure) {
  const Played simulation({{}, {"A.a"}},
                          failing([](const PatchTrial& trial) { return trial.patches > 0 ? "new" : "old"; }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::cannot_tell);
  EXPECT_EQ(simulation.found.differences.at(0).state, Difference::State::not_reached);
  EXPECT_TRUE(simulation.found.differences.at(0).fails_otherwise);
}

TEST(PatchTrials, FailureThatDoesNotRecurIsInconclusive) {
  const Played simulation({{}, {"A.a"}}, failing([](const PatchTrial& trial) {
                            return trial.patches > 0 && trial.step == PatchTrial::Step::look ? "once" : "";
                          }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::cannot_tell);
  EXPECT_EQ(simulation.runs.at("A.a"), 12);
  EXPECT_GE(simulation.found.differences.at(0).pairs_needed, 40);
}

TEST(PatchTrials, StaleCachedPassDoesNotBlameThePatch) {
  PatchTrials plan({}, {"A.a"});
  plan.know_without("A.a", {make_result("A.a", "")});
  EXPECT_EQ(Played(plan, failing([](const PatchTrial&) { return "now"; }), 1).verdict(),
            PatchVerdict::cannot_tell);
}

TEST(PatchTrials, ReportsFixesAndInfrastructureErrors) {
  EXPECT_EQ(
      Played({{}, kCases}, failing([](const PatchTrial& trial) { return trial.patches == 0 ? "old" : ""; }))
          .verdict(),
      PatchVerdict::mends);
  EXPECT_EQ(Played({{}, kCases}, failing([](const PatchTrial& trial) {
                     return trial.patches > 0 && trial.test == "B.b" ? "error" : "";
                   }))
                .verdict(),
            PatchVerdict::host_failed);
}

TEST(PatchTrials, TestsOfASuiteAreComparedOneByOne) {
  const Played simulation({{}, {"Suite.s"}}, [](const PatchTrial& trial) {
    return TrialResults{make_result("Suite.s", "exit 1"), make_result("Suite.s/old", "wrong"),
                        make_result("Suite.s/new", trial.patches > 0 ? "wrong" : "")};
  });
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
  ASSERT_EQ(simulation.found.differences.size(), 1U);
  EXPECT_EQ(simulation.found.differences[0].failure.name, "s/new");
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

Played simulate_suite(const TrialResults& without, const TrialResults& with) {
  return {{{}, {"Suite.s"}}, [&](const PatchTrial& trial) { return trial.patches > 0 ? with : without; }};
}

TEST(PatchTrials, FailedTestCountIsNotASeparateFailure) {
  const TrialResults two = suite_of({{"a", "short read"}, {"b", "old"}}),
                     one = suite_of({{"a", ""}, {"b", "old"}});
  EXPECT_TRUE(answer_text(simulate_suite(two, one).answer).starts_with("It fixes Suite.s/a. Without"));
  EXPECT_TRUE(
      answer_text(simulate_suite(one, two).answer).starts_with("It breaks Suite.s/a:\n\n  short read\n"));
  EXPECT_EQ(simulate_suite(one, one).found.fail_alike, std::vector<std::string>{"Suite.s"});
}

TEST(PatchTrials, FailingTestDoesNotHideAFailureOfTheSuite) {
  const Played simulation =
      simulate_suite(suite_of({{"a", "old"}}), suite_of({{"a", "old"}}, "fsck finds damage"));
  EXPECT_TRUE(answer_text(simulation.answer).starts_with("It breaks Suite.s:\n\n  fsck finds damage\n"));
}

TEST(PatchTrials, ATestThatTheBaseNeverReachesIsNotBroken) {
  const TrialResults oops = suite_of({{"a", ""}}, "oops");
  const Played simulation = simulate_suite(oops, suite_of({{"a", ""}, {"b", "old"}}));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::mends);
  EXPECT_NE(answer_text(simulation.answer).find("failed, never reached on the base: Suite.s/b"),
            std::string::npos);
  EXPECT_EQ(simulate_suite(oops, suite_of({{"a", ""}, {"b", "old"}}, "oops")).verdict(),
            PatchVerdict::cannot_tell);
  EXPECT_EQ(simulate_suite(suite_of({{"a", ""}}), suite_of({{"a", ""}, {"b", "new"}})).verdict(),
            PatchVerdict::breaks);
}

TEST(PatchTrials, FindsTheCulpritInASeries) {
  for (size_t culprit = 1; culprit <= 5; ++culprit) {
    const auto outcomes =
        failing([&](const PatchTrial& trial) { return trial.patches >= culprit ? "new" : ""; });
    const Played simulation({{.patches = 5}, kCases}, outcomes);
    EXPECT_EQ(std::pair(simulation.found.first_blamed, simulation.found.last_blamed),
              std::pair(culprit, culprit));
    if (culprit != 3) continue;
    const Played with_gap({{.patches = 5}, kCases}, outcomes, 2, 3);
    EXPECT_EQ(std::pair(with_gap.found.first_blamed, with_gap.found.last_blamed),
              std::pair(size_t{3}, size_t{4}));
  }
}

TEST(PatchTrials, UnrelatedBaseFailureDoesNotExcuseARareCrash) {
  const Played simulation({{}, {"A.a"}}, failing([](const PatchTrial& trial) {
                            if (trial.patches == 0) return trial.repetition == 1 ? "flake" : "";
                            return trial.step == PatchTrial::Step::look ? "crash" : "";
                          }),
                          1);
  EXPECT_EQ(simulation.verdict(), PatchVerdict::cannot_tell);
}

TEST(PatchTrials, UnrelatedFailureDoesNotMisleadTheBisection) {
  std::set<size_t> flaked;
  const Played simulation({{.patches = 5}, {"A.a"}}, failing([&](const PatchTrial& trial) {
                            if (trial.patches >= 4) return "crash";
                            return trial.patches > 0 && flaked.insert(trial.patches).second ? "flake" : "";
                          }),
                          1);
  EXPECT_FALSE(flaked.empty());
  EXPECT_EQ(std::pair(simulation.found.first_blamed, simulation.found.last_blamed),
            std::pair(size_t{4}, size_t{4}));
}

TEST(PatchTrials, TestMissingFromTheSuiteDoesNotPass) {
  const Played simulation({{}, {"Suite.s"}}, [](const PatchTrial& trial) {
    TrialResults out{make_result("Suite.s", ""), make_result("Suite.s/clone", "")};
    if (trial.patches > 0) out.pop_back();
    return out;
  });
  ASSERT_EQ(simulation.found.unjudged.size(), 1U);
  EXPECT_EQ(simulation.found.unjudged[0].name, "s/clone");
  EXPECT_NE(exit_code(simulation.verdict()), 0);
}

TEST(PatchTrials, ASuiteThatSkipsAllItsTestsIsInconclusive) {
  TrialResults skipped = suite_of({{"a", ""}});
  skipped[1].verdict = Verdict::skip;
  EXPECT_EQ(simulate_suite(skipped, skipped).verdict(), PatchVerdict::cannot_tell);
}

TEST(PatchTrials, ErrorsInTheRepetitionsOfAnApparentFixAreInconclusive) {
  const Played simulation(
      {{}, {"A.a"}}, failing([](const PatchTrial& trial) {
        return trial.patches == 0 ? "old" : trial.step == PatchTrial::Step::look ? "" : "error";
      }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::cannot_tell);
}

TEST(PatchTrials, SingleBaseFailureDoesNotHideAConsistentRegression) {
  const Played simulation({{}, kCases}, failing([](const PatchTrial& trial) {
                            return trial.patches > 0 || trial.step == PatchTrial::Step::look ? "same" : "";
                          }));
  EXPECT_EQ(simulation.verdict(), PatchVerdict::breaks);
}

TEST(PatchTrials, InfrastructureErrorDoesNotConfirmABaseFailure) {
  const auto verdict_after_errors = [](unsigned errors) {
    return Played({{}, kCases}, failing([&](const PatchTrial& trial) {
                    if (trial.test != "A.a") return "";
                    if (trial.patches > 0 || trial.step == PatchTrial::Step::look) return "same";
                    return trial.repetition <= errors ? "error" : "";
                  }))
        .verdict();
  };
  EXPECT_EQ(verdict_after_errors(1), PatchVerdict::breaks);
  EXPECT_EQ(verdict_after_errors(99), PatchVerdict::cannot_tell);
}

TEST(PatchTrials, AFlakyCaseSeldomBlamesAPatch) {
  std::mt19937 random(1);
  int blamed = 0;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const Played simulation({{.seed = seed}, {"A.a"}},
                            failing([&](const PatchTrial&) { return random() % 3 == 0 ? "flake" : ""; }));
    if (simulation.verdict() == PatchVerdict::breaks) ++blamed;
  }
  EXPECT_LE(blamed, 4);
}

}  // namespace o2lab::patch_trials_test
