// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_forecast.h"

#include <gtest/gtest.h>

namespace o2lab::night_forecast_test {

TEST(NightForecast, RowsUseTheBudgetInTheirOrder) {
  EXPECT_EQ(forecast_lines({{"main", {20min, 20min}},
                            {"tools", {1s}, false},
                            {"dlm", {15min, 15min, 1min}},
                            {"gfs2", {3min}},
                            {"bugs", {1s}, false}},
                           60min),
            "   main            2 items        40 min  fits\n"
            "   tools            1 item  not measured  starts, and delays the rest\n"
            "   dlm             3 items        31 min  fits up to item 1\n"
            "   gfs2             1 item         3 min  does not fit\n"
            "   bugs             1 item  not measured  does not fit\n");
}

TEST(NightForecast, NightWithoutABudgetGetsOnlyTheTimes) {
  EXPECT_EQ(forecast_lines({{"main", {20min}}}, std::nullopt), "   main             1 item        20 min\n");
}

}  // namespace o2lab::night_forecast_test
