// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/budget.h"

#include <gmock/gmock.h>

#include "base/error.h"

namespace o2lab::budget_test {

TEST(Budget, ParsesHoursMinutesAndSeconds) {
  EXPECT_EQ(parse_budget("6h"), Duration(6h));
  EXPECT_EQ(parse_budget("1h30m5s"), Duration(1h + 30min + 5s));
  EXPECT_EQ(parse_budget("090s"), Duration(90s));
  EXPECT_EQ(parse_budget("none"), std::nullopt);
}

TEST(Budget, RejectsOtherText) {
  for (const char* text : {"", "6", "h", "0s", "-1h", "1.5h", "30m1h", "6 h", "6hours", "99999999h"}) {
    EXPECT_THROW(parse_budget(text), Error) << text;
  }
}

TEST(Budget, IsTakenFromACommandLineInBothSpellings) {
  std::vector<std::string> args{"run", "--budget", "1h", "A.B", "--budget=2h", "--", "--budget", "3h"};
  EXPECT_EQ(take_budget_argument(args), "1h");
  EXPECT_EQ(take_budget_argument(args), "2h");
  EXPECT_EQ(take_budget_argument(args), std::nullopt) << "the rest is the command of a suite";
  EXPECT_THAT(args, testing::ElementsAre("run", "A.B", "--", "--budget", "3h"));
}

}  // namespace o2lab::budget_test
