// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/rounds.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace rounds_test {

using testing::ElementsAre;

RegisteredCase make(const std::string& name, int nodes = 3) {
  RegisteredCase one;
  one.spec.suite = "S";
  one.spec.name = name;
  one.spec.nodes = nodes;
  return one;
}

Duration by_name(const RegisteredCase& one) {
  if (one.spec.name == "short") return 2s;
  if (one.spec.name == "long") return 60s;
  return Duration::zero();
}

/// Returns "NAME ROUND" of the next trial, or "none".
std::string next(Rounds& rounds) {
  const auto slot = rounds.next();
  return slot ? fmt::format("{} {}", slot->one->spec.name, slot->round) : "none";
}

std::vector<std::string> remaining(Rounds& rounds) {
  std::vector<std::string> out;
  for (std::string slot = next(rounds); slot != "none"; slot = next(rounds)) out.push_back(slot);
  return out;
}

const RegisteredCase kShort = make("short"), kLong = make("long"), kFresh = make("fresh", 2),
                     kFive = make("five", 5);

TEST(Rounds, StartCasesOfUnknownDurationFirstThenTheLongest) {
  Rounds rounds({&kShort, &kFresh, &kLong, &kFive}, {.expected_duration = by_name});
  EXPECT_THAT(remaining(rounds), ElementsAre("five 0", "fresh 0", "long 0", "short 0"));
}

TEST(Rounds, AmongUnknownDurationsTakesLongGoesFirst) {
  RegisteredCase marked = make("marked", 2);
  marked.spec.takes_long = true;
  Rounds rounds({&kFive, &kFresh, &marked}, {.expected_duration = by_name});
  EXPECT_THAT(remaining(rounds), ElementsAre("marked 0", "five 0", "fresh 0"));
}

TEST(Rounds, TheFirstCasePrecedesOnlyTheFirstRound) {
  Rounds rounds({&kLong, &kShort, &kFive}, {.rounds = 2, .expected_duration = by_name, .first = &kShort});
  EXPECT_THAT(remaining(rounds), ElementsAre("short 0", "five 0", "long 0", "five 1", "long 1", "short 1"));
}

TEST(QuickFirstCase, IsTheShortestOnTheMostCommonSetUpWithSeveralNodes) {
  const RegisteredCase single = make("short", 1), rare = make("short", 2), unknown = make("unknown");
  EXPECT_EQ(quick_first_case({&single, &single, &single, &single, &rare, &unknown, &kLong, &kShort}, by_name),
            &kShort);
  EXPECT_EQ(quick_first_case({&rare, &unknown, &kLong}, by_name), &kLong);
  EXPECT_EQ(quick_first_case({&single, &unknown}, by_name), nullptr);
}

TEST(Rounds, CaseThatFitsOvertakesOneThatDoesNot) {
  const auto long_alone = [](const Rounds::Cases& running, const RegisteredCase& one) {
    return &one != &kLong || running.empty();
  };
  Rounds rounds({&kShort, &kLong, &kFive}, {.expected_duration = by_name, .fits = long_alone});
  EXPECT_THAT(remaining(rounds), ElementsAre("five 0", "short 0"));
  rounds.on_end("S.five", 0, 1s);
  EXPECT_EQ(next(rounds), "none");
  rounds.on_end("S.short", 0, 1s);
  EXPECT_EQ(next(rounds), "long 0");
}

TEST(Rounds, SkipRoundsThatAlreadyHaveAResult) {
  const auto kept = [](const RegisteredCase& one, unsigned round) {
    return round == 0 || (&one == &kLong && round == 2);
  };
  Rounds rounds({&kShort, &kLong}, {.rounds = 3, .expected_duration = by_name, .has_result = kept});
  EXPECT_THAT(remaining(rounds), ElementsAre("long 1", "short 1", "short 2"));
}

TEST(Rounds, RepeatOnlyUnsettledCases) {
  std::set<const RegisteredCase*> settled;
  Rounds rounds({&kShort, &kLong},
                {.rounds = 1000000,
                 .expected_duration = by_name,
                 .is_settled = [&](const RegisteredCase& one) { return settled.contains(&one); }});
  EXPECT_EQ(next(rounds), "long 0");
  settled.insert(&kShort);
  EXPECT_EQ(next(rounds), "long 1");
  settled.insert(&kLong);
  EXPECT_EQ(next(rounds), "none");
  settled.erase(&kShort);
  EXPECT_EQ(next(rounds), "short 2") << "a late result has unsettled the case";
}

TEST(Rounds, StopCompletesTheCurrentRound) {
  Rounds rounds({&kShort, &kLong}, {.rounds = 5, .expected_duration = by_name});
  EXPECT_EQ(next(rounds), "long 0");
  rounds.stop();
  EXPECT_THAT(remaining(rounds), ElementsAre("short 0"));
}

TEST(Rounds, EstimateTheRemainingTime) {
  Rounds rounds({&kFive, &kFresh}, {.rounds = 3});
  EXPECT_EQ(next(rounds), "five 0");
  EXPECT_EQ(rounds.time_left(), std::nullopt) << "nothing is known yet";
  rounds.on_end("S.five", 0, 10s);
  EXPECT_EQ(rounds.time_left(), 50s) << "five more trials of 10 s";
}

TEST(Rounds, EstimateGrowsIfFewerCasesFitInParallel) {
  Rounds rounds({&kFive, &kFresh},
                {.workers = 2, .rounds = 10, .fits = [](const auto& running, const RegisteredCase&) {
                   return running.empty();
                 }});
  EXPECT_THAT(remaining(rounds), ElementsAre("five 0"));
  rounds.on_end("S.five", 0, 10s);
  EXPECT_EQ(rounds.time_left(), 190s) << "nineteen trials of 10 s, one after another";
}

TEST(Rounds, EstimateFollowsTheSpeedOfThisHost) {
  Rounds rounds({&kFive, &kFresh, &kShort},
                {.expected_duration = [](const RegisteredCase&) -> Duration { return 200s; }});
  EXPECT_EQ(next(rounds), "five 0");
  rounds.on_end("S.five", 0, 1400s);
  EXPECT_NEAR(to_seconds(rounds.time_left().value()), 2800, 280);
}

}  // namespace rounds_test
}  // namespace o2lab
