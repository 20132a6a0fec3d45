// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/time/lab_clock.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/mman.h>

#include "base/error.h"
#include "base/fd.h"
#include "base/files/temporary_dir.h"
#include "base/time/clock_deadline.h"
#include "base/time/clock_wakeup.h"
#include "base/time/lab_clock_for_test.h"
#include "base/time/timed_wait.h"

namespace o2lab {
namespace lab_clock_test {

constexpr int64_t kSecond = 1'000'000'000;

/// Host time, advanced by the test.
int64_t host = 0;
int64_t host_ns() {
  return host;
}

class ClockPage : public testing::Test {
 protected:
  ClockPage() {
    host = 500 * kSecond;
    page_.origin = host;
    page_.busy_speed = O2LAB_CLOCK_HOST_SPEED;
    page_.idle_speed = 10 * O2LAB_CLOCK_HOST_SPEED;
    page_.send_grace = kSecond / 10;
    page_.maps[0][0] = {0, 0, O2LAB_CLOCK_HOST_SPEED, INT64_MAX, 0, O2LAB_CLOCK_HOST_SPEED};
    o2lab_clock_update_map(&page_, host_ns, O2LAB_CLOCK_RUNNER);
  }
  /// Advances the host time; returns the lab time since the origin, in seconds.
  double after(double host_seconds) {
    host += static_cast<int64_t>(host_seconds * kSecond);
    return static_cast<double>(o2lab_clock_now(&page_, host_ns) - page_.origin) / kSecond;
  }
  void set_deadline(int participant, double until) {
    o2lab_clock_set_deadline(&page_, host_ns, participant,
                             page_.origin + static_cast<int64_t>(until * kSecond));
  }
  double poll_interval(double left, double waited = 1) {
    return static_cast<double>(o2lab_clock_poll_interval(&page_, host_ns,
                                                         static_cast<int64_t>(left * kSecond),
                                                         static_cast<int64_t>(waited * kSecond))) /
           kSecond;
  }
  /// Returns the host seconds that a participant's main loop sleeps, at most `max` at a time.
  double sleep(int participant, double until, double max = 1000) {
    return static_cast<double>(o2lab_clock_begin_sleep(&page_, host_ns, participant,
                                                       page_.origin + static_cast<int64_t>(until * kSecond),
                                                       static_cast<int64_t>(max * kSecond))) /
           kSecond;
  }
  uint64_t oversleepers() { return o2lab_clock_claim_oversleepers(&page_, host_ns); }
  void record_send() { o2lab_clock_record_send(&page_, host_ns); }
  static constexpr double kNear = 1e-3;
  o2lab_clock page_{};
};

TEST_F(ClockPage, FastForwardsAfterTheSendGracePeriod) {
  EXPECT_NEAR(after(0.05), 0.05, kNear);
  EXPECT_NEAR(after(0.05), 0.1, kNear);
  EXPECT_NEAR(after(1), 10.1, kNear);
}

TEST_F(ClockPage, FastForwardsAtOnceWithoutARecentMessage) {
  after(1.1);
  o2lab_clock_mark_busy(&page_, host_ns, 1);
  EXPECT_NEAR(after(1), 11.1, kNear);
  o2lab_clock_mark_idle(&page_, host_ns, 1);
  EXPECT_NEAR(after(1), 21.1, kNear);
}

TEST_F(ClockPage, RunsAtHostSpeedWhileAParticipantIsBusy) {
  EXPECT_NEAR(after(1.1), 10.1, kNear);
  o2lab_clock_mark_busy(&page_, host_ns, 1);
  o2lab_clock_mark_busy(&page_, host_ns, 2);
  EXPECT_NEAR(after(3), 13.1, kNear);
  o2lab_clock_mark_idle(&page_, host_ns, 1);
  EXPECT_NEAR(after(1), 14.1, kNear);
  record_send();
  o2lab_clock_mark_idle(&page_, host_ns, 2);
  EXPECT_NEAR(after(0.1), 14.2, kNear);
  EXPECT_NEAR(after(1), 24.2, kNear);
}

TEST_F(ClockPage, FastForwardEndsAtTheEarliestDeadline) {
  set_deadline(1, 5.1);
  set_deadline(2, 8.1);
  EXPECT_NEAR(after(0.6), 5.1, kNear);
  EXPECT_NEAR(after(0.2), 5.3, kNear);
  record_send();
  set_deadline(1, 100);
  EXPECT_NEAR(after(0.1), 5.4, kNear);
  EXPECT_NEAR(after(0.2), 7.4, kNear);
  o2lab_clock_set_deadline(&page_, host_ns, 2, 0);
  EXPECT_NEAR(after(1), 17.4, kNear);
}

TEST_F(ClockPage, PendingWorkPreventsAFastForward) {
  o2lab_clock_set_deadline(&page_, host_ns, 1, 1);
  EXPECT_NEAR(after(3), 3, kNear);
  record_send();
  set_deadline(1, 100);
  EXPECT_NEAR(after(1.1), 13.1, kNear);
}

TEST_F(ClockPage, SlowsDownWhenNodesAreStarvedOfCpu) {
  o2lab_clock_mark_busy(&page_, host_ns, 1);
  EXPECT_NEAR(after(1), 1, kNear);
  o2lab_clock_record_cpu_use(&page_, kSecond, kSecond / 20, kSecond, 5 * kSecond);
  EXPECT_EQ(page_.lags[0].end, 5 * kSecond);
  EXPECT_EQ(page_.lags[0].length, kSecond / 10 * 9);
  o2lab_clock_update_map(&page_, host_ns, 1);
  EXPECT_NEAR(after(1), 1.1, kNear);
  o2lab_clock_record_cpu_use(&page_, kSecond, kSecond / 2, kSecond / 10, 6 * kSecond);
  o2lab_clock_update_map(&page_, host_ns, 1);
  EXPECT_NEAR(after(1), 2.1, kNear);
  EXPECT_EQ(page_.lag_count, 1U);
}

TEST_F(ClockPage, DelayOfAFaultIsNoLag) {
  page_.injected_delay_end = 9 * kSecond;
  o2lab_clock_record_lag(&page_, 10 * kSecond, 5 * kSecond);
  EXPECT_EQ(page_.lags[0].length, kSecond);
  o2lab_clock_record_lag(&page_, 15 * kSecond, 5 * kSecond);
  EXPECT_EQ(page_.lags[1].length, 5 * kSecond);
}

TEST_F(ClockPage, NodeKilledWhilePublishingDoesNotCorruptTheClock) {
  EXPECT_NEAR(after(0.1), 0.1, kNear);
  // Node 1 was killed after it wrote its slots, but before it published one of them.
  page_.maps[1][0] = page_.maps[1][1] = {7, 7, 7, 7, 7, 7};
  EXPECT_NEAR(after(1), 10.1, kNear);
}

TEST_F(ClockPage, PollIntervalBoundsOversleeping) {
  after(1.1);
  EXPECT_NEAR(poll_interval(5), 0.5, 1e-6);
  o2lab_clock_mark_busy(&page_, host_ns, 1);
  EXPECT_NEAR(poll_interval(5), 0.501, 1e-6);
  EXPECT_NEAR(poll_interval(5, 1e-3), 0.50025, 1e-6) << "late by a quarter of the wait";
  EXPECT_NEAR(poll_interval(1e-4), 1e-4, 1e-6);
}

TEST_F(ClockPage, ReportsOversleepersWhenAFastForwardStarts) {
  o2lab_clock_mark_busy(&page_, host_ns, 3);
  EXPECT_NEAR(after(1), 1, kNear);
  set_deadline(1, 11);
  set_deadline(2, 21);
  EXPECT_NEAR(sleep(1, 11), 10, kNear);
  EXPECT_NEAR(sleep(2, 21), 20, kNear);
  EXPECT_EQ(oversleepers(), 0U);
  o2lab_clock_mark_idle(&page_, host_ns, 3);
  EXPECT_EQ(oversleepers(), 1U << 1) << "the node at whose deadline the fast-forward ends";
  EXPECT_EQ(oversleepers(), 0U) << "a sleeper is reported only once";
  EXPECT_NEAR(sleep(1, 11), 1, kNear);
  EXPECT_NEAR(after(1.001), 11, 0.01);
  EXPECT_EQ(oversleepers(), 1U << 2) << "node 2 is reported once the deadline of node 1 is reached";
  EXPECT_EQ(sleep(1, 11), 0) << "the deadline has been reached";
}

TEST_F(ClockPage, SleepIsBoundedInCaseAWakeupIsLost) {
  o2lab_clock_mark_busy(&page_, host_ns, 3);
  set_deadline(1, 11);
  EXPECT_NEAR(sleep(1, 11, 0.01), 0.01, kNear);
  o2lab_clock_mark_idle(&page_, host_ns, 3);
  EXPECT_EQ(oversleepers(), 0U) << "the node wakes in time by itself";
}

class RunningClock : public testing::Test {
 protected:
  static double seconds(HostClock::duration d) { return std::chrono::duration<double>(d).count(); }
  const TemporaryDir dir_{fs::temp_directory_path()};
};

TEST_F(RunningClock, RunsAtItsRateAndReturnsToRealTime) {
  with_own_clock([&] {
    const TimePoint begun = Clock::now();
    const auto host_begun = HostClock::now();
    {
      const LabClock clock(dir_.path() / "clock", {20, 20}, 0);
      std::mutex mutex;
      std::condition_variable never;
      std::unique_lock lock(mutex);
      EXPECT_FALSE(wait_until(never, lock, begun + 2s, [] { return false; }));
      EXPECT_GE(Clock::now() - begun, 2s);
      EXPECT_LT(seconds(HostClock::now() - host_begun), 1.5);
    }
    const TimePoint then = Clock::now();
    const auto host_then = HostClock::now();
    EXPECT_GE(then - begun, 2s);
    while (HostClock::now() - host_then < 50ms) EXPECT_GE(Clock::now(), then);
    EXPECT_LT(Clock::now() - then, 10 * (HostClock::now() - host_then));
  });
}

TEST_F(RunningClock, HostDeadlinesAreScaledByTheIdleSpeed) {
  with_own_clock([&] {
    const LabClock clock(dir_.path() / "clock", {1, 50}, 1000);
    const Deadline of_lab = Deadline::in(10s);
    const Deadline of_host = Deadline::in_host_time(10s);
    EXPECT_GT(of_host.when() - of_lab.when(), 400s);
  });
}

TEST_F(RunningClock, DoesNotFastForwardPastAClockDeadline) {
  with_own_clock([&] {
    const LabClock clock(dir_.path() / "clock", {1, 60}, 1000);
    const TimePoint at = Clock::now() + 1s;
    const ClockDeadline later(at + 1s);
    const auto host_begun = HostClock::now();
    {
      const ClockDeadline awaited(at);
      while (Clock::now() < at) {
      }
      EXPECT_LT(HostClock::now() - host_begun, 900ms);
      const auto host_then = HostClock::now();
      const TimePoint then = Clock::now();
      while (HostClock::now() - host_then < 5ms) {
      }
      const Duration passed = Clock::now() - then;
      EXPECT_LE(passed, HostClock::now() - host_then + 1ms);
    }
    while (Clock::now() < at + 1s) {
    }
    EXPECT_LT(HostClock::now() - host_begun, 1800ms);
  });
}

TEST_F(RunningClock, WakesTheNodeWhoseDeadlineEndsTheFastForward) {
  with_own_clock([&] {
    const LabClock clock(dir_.path() / "clock", {1, 60}, 1000);
    const UniqueFd file(::open(clock.file().c_str(), O_RDWR | O_CLOEXEC));
    auto* page = static_cast<o2lab_clock*>(
        ::mmap(nullptr, sizeof(o2lab_clock), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0));
    ASSERT_NE(page, MAP_FAILED);
    o2lab_clock_pipes pipes{};
    clock.file().native().copy(pipes.clock_file, sizeof pipes.clock_file - 1);
    pollfd wakeup{o2lab_clock_open_pipe(&pipes, 5, 1), POLLIN, 0};
    {
      const BusyScope busy;
      const int64_t until = to_ns(Clock::now() + 60s) - page->origin;
      o2lab_clock_set(&page->deadline[5], until);
      o2lab_clock_set(&page->wake_time[5], until);
      EXPECT_EQ(::poll(&wakeup, 1, 0), 0);
    }
    EXPECT_EQ(::poll(&wakeup, 1, 10000), 1);
  });
}

TEST_F(RunningClock, DoesNotFastForwardWhileTheRunnerIsBusy) {
  with_own_clock([&] {
    const LabClock clock(dir_.path() / "clock", {1, 60}, 1000);
    const BusyScope busy;
    const TimePoint begun = Clock::now();
    const auto host_begun = HostClock::now();
    while (HostClock::now() - host_begun < 20ms) {
    }
    EXPECT_LE(Clock::now() - begun, HostClock::now() - host_begun + 1ms);
  });
}

TEST(ClockSpeed, ParsesAndFormats) {
  EXPECT_EQ(parse_clock_speed("real"), (ClockSpeed{1, 1}));
  EXPECT_EQ(parse_clock_speed("8"), (ClockSpeed{8, 8}));
  EXPECT_EQ(slower_speed({16, 16}), (ClockSpeed{4, 4}));
  for (const char* text : {"2", "auto"}) EXPECT_TRUE(slower_speed(parse_clock_speed(text)).is_real_time());
  for (const char* text : {"real", "auto", "8"}) EXPECT_EQ(text_of(parse_clock_speed(text)), text);
  for (const char* text : {"", "0", "-1", "65", "4x", "fast", "2.5"})
    EXPECT_THROW(parse_clock_speed(text), Error) << text;
}

}  // namespace lab_clock_test
}  // namespace o2lab
