// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_trials.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <random>

#include "commands/try/played_for_test.h"

namespace o2lab::patch_trials_test {

/// `failure`: empty for a pass.
CaseResult ended(const std::string& test, const std::string& failure) {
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
  return [how](const PatchTrial& trial) { return TrialResults{ended(trial.test, how(trial))}; };
}

const std::vector<std::string> kCases{"A.a", "B.b", "C.c"};

TEST(PatchTrials, APassRunsOnceOnEachSideAFailureTwiceAndWhatIsKnownNotAtAll) {
  PatchTrials plan({}, kCases);
  plan.know_without("A.a", {ended("A.a", "")});
  const Played played(plan,
                      failing([](const PatchTrial& trial) { return trial.test == "B.b" ? "old" : ""; }));
  EXPECT_EQ(played.runs, (std::map<std::string, int>{{"A.a", 1}, {"B.b", 4}, {"C.c", 2}}));
  EXPECT_EQ(played.found.fail_alike, std::vector<std::string>{"B.b"});
  EXPECT_EQ(played.verdict(), PatchVerdict::no_difference);
}

TEST(PatchTrials, ATrialThatDoesNotFitWaits) {
  PatchTrials plan({}, kCases);
  EXPECT_EQ(plan.next().value().patches, 1U);
  EXPECT_FALSE(plan.next([](const std::string& test) { return test != "A.a"; }));
  const PatchTrial held = plan.next([](const std::string&) { return true; }).value();
  EXPECT_EQ(held.test, "A.a");
  EXPECT_EQ(held.patches, 0U);
}

TEST(PatchTrials, ASureFailureEndsTheRun) {
  const Played played({{}, kCases},
                      failing([](const PatchTrial& trial) { return trial.patches > 0 ? "new" : ""; }), 1);
  EXPECT_EQ(played.verdict(), PatchVerdict::breaks);
  EXPECT_EQ(played.runs, (std::map<std::string, int>{{"A.a", 12}}));
  EXPECT_EQ(played.found.differences.at(0).tally.paired[kWithPatch].failed, 5);
  EXPECT_EQ(played.found.not_run, 2U);
}

TEST(PatchTrials, OfCasesThatFailAlikeOneIsRepeated) {
  const Played played({{.keep_going = true}, kCases},
                      failing([](const PatchTrial& trial) { return trial.patches > 0 ? "new" : ""; }), 1);
  ASSERT_EQ(played.found.differences.size(), 1U);
  EXPECT_EQ(played.found.differences[0].alike, (std::vector<std::string>{"B.b", "C.c"}));
  EXPECT_EQ(played.runs.at("C.c"), 2);
}

TEST(PatchTrials, AFailureByChanceHidesNoRealOneThatLooksTheSame) {
  for (const size_t labs : {1U, 2U, 8U}) {
    const Played played(
        {{}, kCases}, failing([](const PatchTrial& trial) {
          return trial.patches > 0 && (trial.test == "C.c" || trial.step == PatchTrial::Step::look) ? "new"
                                                                                                    : "";
        }),
        labs);
    EXPECT_EQ(played.verdict(), PatchVerdict::breaks);
    EXPECT_EQ(played.found.differences.at(0).test, "C.c");
  }
}

TEST(PatchTrials, AFailureOfTheBaseHidesNoOtherOne) {
  const Played played({{}, {"A.a"}},
                      failing([](const PatchTrial& trial) { return trial.patches > 0 ? "new" : "old"; }));
  EXPECT_EQ(played.verdict(), PatchVerdict::cannot_tell);
  EXPECT_EQ(played.found.differences.at(0).state, Difference::State::not_reached);
  EXPECT_TRUE(played.found.differences.at(0).fails_otherwise);
}

TEST(PatchTrials, AFailureThatDoesNotComeAgainIsNoVerdict) {
  const Played played({{}, {"A.a"}}, failing([](const PatchTrial& trial) {
                        return trial.patches > 0 && trial.step == PatchTrial::Step::look ? "once" : "";
                      }));
  EXPECT_EQ(played.verdict(), PatchVerdict::cannot_tell);
  EXPECT_EQ(played.runs.at("A.a"), 12);
  EXPECT_GE(played.found.differences.at(0).pairs_needed, 40);
}

TEST(PatchTrials, AKeptPassThatNoLongerHoldsBlamesNoPatch) {
  PatchTrials plan({}, {"A.a"});
  plan.know_without("A.a", {ended("A.a", "")});
  EXPECT_EQ(Played(plan, failing([](const PatchTrial&) { return "now"; }), 1).verdict(),
            PatchVerdict::cannot_tell);
}

TEST(PatchTrials, MendedAndUnjudgedCases) {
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
  const Played played({{}, {"Suite.s"}}, [](const PatchTrial& trial) {
    return TrialResults{ended("Suite.s", "exit 1"), ended("Suite.s/old", "wrong"),
                        ended("Suite.s/new", trial.patches > 0 ? "wrong" : "")};
  });
  EXPECT_EQ(played.verdict(), PatchVerdict::breaks);
  ASSERT_EQ(played.found.differences.size(), 1U);
  EXPECT_EQ(played.found.differences[0].failure.name, "s/new");
}

/// A suite whose tests end so; `own`: what else fails it.
TrialResults suite_of(const std::map<std::string, std::string>& tests, const std::string& own = "") {
  TrialResults out{ended("Suite.s", own)};
  if (!own.empty()) out[0].messages[0].kind = FindingKind::audit;
  std::vector<std::string> failed;
  for (const auto& [name, failure] : tests) {
    out.push_back(ended("Suite.s/" + name, failure));
    if (!failure.empty()) failed.push_back(name);
  }
  if (failed.empty()) return out;
  out[0] = ended("Suite.s", fmt::format("{} of {} tests failed: {}", failed.size(), tests.size(),
                                        fmt::join(failed, ", ")));
  if (!own.empty()) out[0].messages.push_back({.text = own, .kind = FindingKind::audit});
  return out;
}

Played suite_played(const TrialResults& without, const TrialResults& with) {
  return {{{}, {"Suite.s"}}, [&](const PatchTrial& trial) { return trial.patches > 0 ? with : without; }};
}

TEST(PatchTrials, TheCountOfFailedTestsIsNoFailureOfItsOwn) {
  const TrialResults two = suite_of({{"a", "short read"}, {"b", "old"}}),
                     one = suite_of({{"a", ""}, {"b", "old"}});
  EXPECT_TRUE(answer_text(suite_played(two, one).answer).starts_with("It fixes Suite.s/a. Without"));
  EXPECT_TRUE(
      answer_text(suite_played(one, two).answer).starts_with("It breaks Suite.s/a:\n\n  short read\n"));
  EXPECT_EQ(suite_played(one, one).found.fail_alike, std::vector<std::string>{"Suite.s"});
}

TEST(PatchTrials, AFailingTestHidesNoFailureOfTheSuiteItself) {
  const Played played = suite_played(suite_of({{"a", "old"}}), suite_of({{"a", "old"}}, "fsck finds damage"));
  EXPECT_TRUE(answer_text(played.answer).starts_with("It breaks Suite.s:\n\n  fsck finds damage\n"));
}

TEST(PatchTrials, ATestThatTheBaseNeverReachesIsNotBroken) {
  const TrialResults oops = suite_of({{"a", ""}}, "oops");
  const Played played = suite_played(oops, suite_of({{"a", ""}, {"b", "old"}}));
  EXPECT_EQ(played.verdict(), PatchVerdict::mends);
  EXPECT_NE(answer_text(played.answer).find("failed, not reached without: Suite.s/b"), std::string::npos);
  EXPECT_EQ(suite_played(oops, suite_of({{"a", ""}, {"b", "old"}}, "oops")).verdict(),
            PatchVerdict::cannot_tell);
  EXPECT_EQ(suite_played(suite_of({{"a", ""}}), suite_of({{"a", ""}, {"b", "new"}})).verdict(),
            PatchVerdict::breaks);
}

TEST(PatchTrials, FindsThePatchOfASeries) {
  for (size_t culprit = 1; culprit <= 5; ++culprit) {
    const auto world =
        failing([&](const PatchTrial& trial) { return trial.patches >= culprit ? "new" : ""; });
    const Played played({{.patches = 5}, kCases}, world);
    EXPECT_EQ(std::pair(played.found.first_blamed, played.found.last_blamed), std::pair(culprit, culprit));
    if (culprit != 3) continue;
    const Played with_gap({{.patches = 5}, kCases}, world, 2, 3);
    EXPECT_EQ(std::pair(with_gap.found.first_blamed, with_gap.found.last_blamed),
              std::pair(size_t{3}, size_t{4}));
  }
}

TEST(PatchTrials, AnotherFailureOfTheBaseExplainsNoRareCrash) {
  const Played played({{}, {"A.a"}}, failing([](const PatchTrial& trial) {
                        if (trial.patches == 0) return trial.repetition == 1 ? "flake" : "";
                        return trial.step == PatchTrial::Step::look ? "crash" : "";
                      }),
                      1);
  EXPECT_EQ(played.verdict(), PatchVerdict::cannot_tell);
}

TEST(PatchTrials, AnotherFailureWithinTheSeriesBlamesNoPatch) {
  std::set<size_t> flaked;
  const Played played({{.patches = 5}, {"A.a"}}, failing([&](const PatchTrial& trial) {
                        if (trial.patches >= 4) return "crash";
                        return trial.patches > 0 && flaked.insert(trial.patches).second ? "flake" : "";
                      }),
                      1);
  EXPECT_FALSE(flaked.empty());
  EXPECT_EQ(std::pair(played.found.first_blamed, played.found.last_blamed), std::pair(size_t{4}, size_t{4}));
}

TEST(PatchTrials, ATestThatTheSuiteNoLongerRunsIsNoPass) {
  const Played played({{}, {"Suite.s"}}, [](const PatchTrial& trial) {
    TrialResults out{ended("Suite.s", ""), ended("Suite.s/clone", "")};
    if (trial.patches > 0) out.pop_back();
    return out;
  });
  ASSERT_EQ(played.found.unjudged.size(), 1U);
  EXPECT_EQ(played.found.unjudged[0].name, "s/clone");
  EXPECT_NE(exit_code(played.verdict()), 0);
}

TEST(PatchTrials, ASuiteThatSkipsAllItsTestsIsInconclusive) {
  TrialResults skipped = suite_of({{"a", ""}});
  skipped[1].verdict = Verdict::skip;
  EXPECT_EQ(suite_played(skipped, skipped).verdict(), PatchVerdict::cannot_tell);
}

TEST(PatchTrials, ErrorsInTheRepetitionsOfAnApparentFixAreInconclusive) {
  const Played played(
      {{}, {"A.a"}}, failing([](const PatchTrial& trial) {
        return trial.patches == 0 ? "old" : trial.step == PatchTrial::Step::look ? "" : "error";
      }));
  EXPECT_EQ(played.verdict(), PatchVerdict::cannot_tell);
}

TEST(PatchTrials, OneFailureOfTheBaseHidesNoPatchThatAlwaysFailsAlike) {
  const Played played({{}, kCases}, failing([](const PatchTrial& trial) {
                        return trial.patches > 0 || trial.step == PatchTrial::Step::look ? "same" : "";
                      }));
  EXPECT_EQ(played.verdict(), PatchVerdict::breaks);
}

TEST(PatchTrials, AnErrorOfTheLabConfirmsNoFailureOfTheBase) {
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
    const Played played({{.seed = seed}, {"A.a"}},
                        failing([&](const PatchTrial&) { return random() % 3 == 0 ? "flake" : ""; }));
    if (played.verdict() == PatchVerdict::breaks) ++blamed;
  }
  EXPECT_LE(blamed, 4);
}

}  // namespace o2lab::patch_trials_test
