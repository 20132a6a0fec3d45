// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>

#include "commands/nightly/morning/nightly_history_for_test.h"
#include "commands/nightly/morning/nightly_report_html.h"
#include "commands/nightly/morning/nightly_report_json.h"
#include "commands/nightly/morning/nightly_report_text.h"

namespace o2lab::nightly_report_costs_test {

using testing::HasSubstr;

NightlyReport report_of_writes(const std::vector<double>& writes_by_night) {
  NightlyHistory history;
  int night = 0;
  for (const double writes : writes_by_night)
    history.add_result("Cost.A", night++, 'p').costs = {{kDiskWritesPerOp.key, writes}};
  return history.build_report();
}

TEST(NightlyCosts, GrownCountIsNamedInEveryFormat) {
  const NightlyReport report = report_of_writes({1, 1.05, 6.3});
  const std::string change = "6.30 disk writes per operation instead of 1.02";
  EXPECT_TRUE(report.has_anything_new());
  EXPECT_EQ(nightly_report_headline(report), "1 grown cost");
  EXPECT_THAT(nightly_report_text(report), HasSubstr("Cost.A on lab: " + change));
  EXPECT_THAT(nightly_report_mail(report, "page"), HasSubstr("Cost.A on lab: 6.30"));
  EXPECT_THAT(nightly_report_html(report, RunFileLinks({}, "page")), HasSubstr(change));
  EXPECT_EQ(nightly_report_json(report).at("costs").at(0).at("new"), true);
}

TEST(NightlyCosts, GrowthIsNewOnlyOnceUnlessItContinues) {
  const NightlyReport again = report_of_writes({1, 1, 1, 1, 1, 3, 3});
  EXPECT_FALSE(again.has_anything_new());
  EXPECT_THAT(nightly_report_text(again), HasSubstr("(reported before)"));
  EXPECT_TRUE(report_of_writes({1, 1, 1, 1, 1, 3, 6}).has_anything_new());
}

TEST(NightlyCosts, FirstNightAndBusyNightReportNothing) {
  EXPECT_TRUE(report_of_writes({6}).grown_costs.empty());
  NightlyHistory history;
  for (int i = 0; i < 12; ++i)
    history.add_result("Cost.A", i / 6, 'p').costs = {{kOpsPerSecond.key, i < 6 ? 60 + i : 10 + i}};
  EXPECT_TRUE(history.build_report().grown_costs.empty());
}

}  // namespace o2lab::nightly_report_costs_test
