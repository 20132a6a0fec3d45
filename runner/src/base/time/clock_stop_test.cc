// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/time/clock_stop.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/wait.h"

namespace o2lab::clock_stop_test {

TEST(ClockStop, ClockContinuesWhereItStopped) {
  const TemporaryDir dir(fs::temp_directory_path());
  const StoppableClock stoppable(dir.path());
  for (int round = 0; round < 2; ++round) {
    EXPECT_FALSE(lab_clock_is_stopped(dir.path()));
    stop_lab_clock();
    const TimePoint stopped_at = Clock::now();
    const Deadline deadline = Deadline::in(1ms);
    EXPECT_TRUE(lab_clock_is_stopped(dir.path()));
    const int64_t until = running_clock_ns() + Duration(50ms).count();
    // The wait also shows that predicates are still evaluated.
    WaitHub().wait("host time to pass", deadline, [&] {
      return PredicateResult{running_clock_ns() >= until, ""};
    });
    stop_lab_clock();
    EXPECT_EQ(Clock::now(), stopped_at);
    const int64_t before_restart = running_clock_ns();
    restart_lab_clock();
    const Duration passed = Clock::now() - stopped_at;
    EXPECT_GE(passed.count(), 0);
    EXPECT_LE(passed.count(), running_clock_ns() - before_restart);
  }
}

TEST(ClockStop, ClockRunsWithoutAStoppableClock) {
  const TemporaryDir dir(fs::temp_directory_path());
  {
    const StoppableClock stoppable(dir.path());
    stop_lab_clock();
  }
  stop_lab_clock();
  EXPECT_FALSE(lab_clock_is_stopped());
  EXPECT_FALSE(lab_clock_is_stopped(dir.path()));
  EXPECT_FALSE(lab_clock_is_stopped(dir.path() / "gone"));
  EXPECT_TRUE(clock_stop_file().empty());
}

}  // namespace o2lab::clock_stop_test
