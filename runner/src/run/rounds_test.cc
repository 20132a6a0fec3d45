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

/// "NAME ROUND" of the next turn, or "none".
std::string next(Rounds& rounds) {
  const auto turn = rounds.next();
  return turn ? fmt::format("{} {}", turn->one->spec.name, turn->round) : "none";
}

std::vector<std::string> rest_of(Rounds& rounds) {
  std::vector<std::string> out;
  for (std::string turn = next(rounds); turn != "none"; turn = next(rounds)) out.push_back(turn);
  return out;
}

const RegisteredCase kShort = make("short"), kLong = make("long"), kFresh = make("fresh", 2),
                     kFive = make("five", 5);

TEST(Rounds, TakeTheLongestFirstAndUnknownOnesBeforeThem) {
  Rounds rounds({&kShort, &kFresh, &kLong, &kFive}, {.expected = by_name});
  EXPECT_THAT(rest_of(rounds), ElementsAre("five 0", "fresh 0", "long 0", "short 0"));
}

TEST(Rounds, OfUnknownOnesBeginWithWhatIsSaidToTakeLong) {
  RegisteredCase said = make("said", 2);
  said.spec.takes_long = true;
  Rounds rounds({&kFive, &kFresh, &said}, {.expected = by_name});
  EXPECT_THAT(rest_of(rounds), ElementsAre("said 0", "five 0", "fresh 0"));
}

TEST(Rounds, AThirdOfTheLabsTakeTheShortest) {
  Rounds rounds({&kLong, &kShort, &kFresh, &kFive}, {.labs = 3, .expected = by_name});
  EXPECT_EQ(next(rounds), "short 0");
  EXPECT_EQ(next(rounds), "five 0");
  rounds.ended("S.short", 0, 2s);
  EXPECT_THAT(rest_of(rounds), ElementsAre("long 0", "fresh 0"));
}

TEST(Rounds, WhatFitsPassesWhatDoesNot) {
  const auto long_alone = [](const Rounds::Cases& running, const RegisteredCase& one) {
    return &one != &kLong || running.empty();
  };
  Rounds rounds({&kShort, &kLong, &kFive}, {.expected = by_name, .fits = long_alone});
  EXPECT_THAT(rest_of(rounds), ElementsAre("five 0", "short 0"));
  rounds.ended("S.five", 0, 1s);
  EXPECT_EQ(next(rounds), "none");
  rounds.ended("S.short", 0, 1s);
  EXPECT_EQ(next(rounds), "long 0");
}

TEST(Rounds, LeaveOutWhatIsKept) {
  const auto kept = [](const RegisteredCase& one, unsigned round) {
    return round == 0 || (&one == &kLong && round == 2);
  };
  Rounds rounds({&kShort, &kLong}, {.rounds = 3, .expected = by_name, .kept = kept});
  EXPECT_THAT(rest_of(rounds), ElementsAre("long 1", "short 1", "short 2"));
}

TEST(Rounds, GoOnWithThoseCasesWhoseQuestionIsOpen) {
  std::set<const RegisteredCase*> answered;
  Rounds rounds({&kShort, &kLong},
                {.rounds = 1000000, .expected = by_name, .answered = [&](const RegisteredCase& one) {
                   return answered.contains(&one);
                 }});
  EXPECT_EQ(next(rounds), "long 0");
  answered.insert(&kShort);
  EXPECT_EQ(next(rounds), "long 1");
  answered.insert(&kLong);
  EXPECT_EQ(next(rounds), "none");
  answered.erase(&kShort);
  EXPECT_EQ(next(rounds), "short 2") << "a late result has opened it again";
}

TEST(Rounds, AStopLetsTheRoundEnd) {
  Rounds rounds({&kShort, &kLong}, {.rounds = 5, .expected = by_name});
  EXPECT_EQ(next(rounds), "long 0");
  rounds.stop();
  EXPECT_THAT(rest_of(rounds), ElementsAre("short 0"));
}

TEST(Rounds, TellHowLongTheRestWillTake) {
  Rounds rounds({&kFive, &kFresh}, {.rounds = 3});
  EXPECT_EQ(next(rounds), "five 0");
  EXPECT_EQ(rounds.time_left(), std::nullopt) << "nothing is known yet";
  rounds.ended("S.five", 0, 10s);
  EXPECT_EQ(rounds.time_left(), 50s) << "five like the one that took 10 s";
}

TEST(Rounds, TheRestTakesLongerWhereTheHostCarriesFewerLabs) {
  Rounds rounds({&kFive, &kFresh},
                {.labs = 2, .rounds = 10, .fits = [](const auto& running, const RegisteredCase&) {
                   return running.empty();
                 }});
  EXPECT_THAT(rest_of(rounds), ElementsAre("five 0"));
  rounds.ended("S.five", 0, 10s);
  EXPECT_EQ(rounds.time_left(), 190s) << "nineteen of 10 s, one after another";
}

}  // namespace rounds_test
}  // namespace o2lab
