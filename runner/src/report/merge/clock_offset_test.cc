// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/merge/clock_offset.h"

#include <gtest/gtest.h>

#include "console/guest_clock.h"
#include "judge/events/timeline.h"
#include "report/example_run_for_test.h"

namespace o2lab {
namespace shift_test {

TEST(Shift, KeepsWallTimes) {
  RunResult run = example_run();
  RunResult moved = run;
  moved.wall_offset -= 5'000'000'000;
  for (size_t i = 0; i < run.cases.size(); ++i) {
    shift_timestamps(moved.cases[i], clock_difference(run.wall_offset, moved.wall_offset));
    EXPECT_EQ(moved.wall(moved.cases[i].started), run.wall(run.cases[i].started));
    EXPECT_EQ(moved.wall(moved.cases[i].ended), run.wall(run.cases[i].ended));
    set_file_clock_offset(moved, run.cases[i].folder(), 5s);
    EXPECT_EQ(case_files_clock_offset(moved, run.cases[i].folder()), Duration(5s));
    EXPECT_EQ(case_files_clock_offset(run, run.cases[i].folder()), Duration::zero());
    for (size_t k = 0; k < run.cases[i].kernel_reports.size(); ++k)
      EXPECT_EQ(moved.wall(moved.cases[i].kernel_reports[k].at), run.wall(run.cases[i].kernel_reports[k].at));
  }
}

TEST(Shift, MovesTraceEventsWithTheirGuestClock) {
  const GuestClock clock({{1'000'000'000, 500'000'000, 1'000'200'000}});
  std::vector<Event> events{
      {from_ns(1'200'000'000), 1, "trace", "guest_clock", {{"clock", clock}, {"incarnation", 1}}}};
  Event moved = events[0];
  shift_timestamps(moved, 7s);
  EXPECT_EQ(moved.at, events[0].at + 7s);
  const auto there = moved.fields.at("clock").get<GuestClock>();
  EXPECT_EQ(there.to_host_time(600'000'000, 99'000'000'000)->ns,
            clock.to_host_time(600'000'000, 92'000'000'000)->ns + 7'000'000'000);
}

}  // namespace shift_test
}  // namespace o2lab
