// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>

#include "commands/nightly/morning/nightly_history_for_test.h"
#include "commands/nightly/morning/nightly_report_html.h"
#include "commands/nightly/morning/nightly_report_json.h"
#include "commands/nightly/morning/nightly_report_text.h"

namespace o2lab::nightly_report_phases_test {

NightlyReport report_of_replays(const std::vector<Duration>& replay_by_night) {
  NightlyHistory history;
  for (int night = 0; const Duration replay : replay_by_night) {
    for (int i = 0; i < 6; ++i)
      history.add_result("Failover.Case" + std::to_string(i), night, 'p').intervals = {
          make_interval("failover: journal replay", replay, {}, {})};
    ++night;
  }
  return history.build_report();
}

TEST(NightlyPhases, SlowerPhaseIsNewInItsFirstNightOnly) {
  const NightlyReport report = report_of_replays({100ms, 2100ms});
  EXPECT_EQ(nightly_report_headline(report), "1 slowdown");
  EXPECT_THAT(nightly_report_text(report),
              testing::HasSubstr("6 cases on lab, failover: journal replay: slower by 2.00 s"));
  EXPECT_THAT(nightly_report_html(report, RunFileLinks({}, "page")), testing::HasSubstr("+2.00 s"));
  EXPECT_FALSE(report_of_replays({100ms, 2100ms, 2100ms}).has_anything_new());
  EXPECT_FALSE(report_of_replays({100ms, 400ms}).has_anything_new());
}

}  // namespace o2lab::nightly_report_phases_test
