// SPDX-License-Identifier: GPL-2.0-or-later
// Time types for all of o2lab: the lab clock (Clock), the host's clock (HostClock) and deadlines.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace o2lab {

using Duration = std::chrono::nanoseconds;
using namespace std::chrono_literals;

/// The host's CLOCK_MONOTONIC (clock_gettime(2)), for work that must not depend on the speed of the lab
/// clock.
using HostClock = std::chrono::steady_clock;

/// The lab clock, on which every time in a run is measured. It equals the host's CLOCK_MONOTONIC unless a
/// LabClock changes its speed (base/time/lab_clock.h).
///
/// The standard library's timed waits assume that every clock runs at the host's speed. Clock has no
/// is_steady member so that those waits do not compile with it. Use base/time/timed_wait.h instead.
struct Clock {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<Clock>;
  static time_point now() noexcept;
};
using TimePoint = Clock::time_point;

/// Nanoseconds of CLOCK_MONOTONIC, as written to events.jsonl.
inline int64_t to_ns(TimePoint t) {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(t.time_since_epoch()).count();
}
inline TimePoint from_ns(int64_t ns) {
  return TimePoint(std::chrono::nanoseconds(ns));
}
inline double to_seconds(Duration d) {
  return std::chrono::duration<double>(d).count();
}

/// Wall clock minus monotonic clock in ns, measured once per process so that all timestamps of a run convert
/// the same way.
int64_t wall_offset_ns();

/// Formats a lab time as UTC: "2026-11-22T15:50:03.123456Z".
std::string wall_time(TimePoint t);

/// Formats a duration for display: "1.25 s", "340 ms", "12 us".
std::string human(Duration d);

/// Returns how long to sleep, in host time, while waiting for `left` of lab time to pass. The result never
/// exceeds `left` converted at the clock's current speed. It is shorter if the clock may speed up during the
/// sleep.
Duration host_sleep_time(Duration left);
inline Duration host_nap(Duration d) {
  return host_sleep_time(d);
}  ///< name in earlier releases

/// The lab time at which a wait times out.
class Deadline {
 public:
  static Deadline in(Duration d) { return Deadline(Clock::now() + d); }
  static Deadline at(TimePoint t) { return Deadline(t); }
  /// Returns a deadline that allows at least `d` of host time, however fast the lab clock runs. Use it for
  /// work that the host does.
  static Deadline in_host_time(Duration d);
  static Deadline of_host(Duration d) { return in_host_time(d); }  ///< earlier name
  bool is_in_host_time() const { return in_host_time_; }
  bool is_of_host() const { return is_in_host_time(); }  ///< earlier name
  TimePoint when() const { return when_; }
  bool passed() const { return Clock::now() >= when_; }
  /// Time left, never negative.
  Duration left() const;
  /// Returns a timeout for poll(2) in milliseconds, at most `cap`. Returns 0 once the deadline has passed.
  int poll_ms(int cap = 1000) const;

 private:
  explicit Deadline(TimePoint t) : when_(t) {}
  TimePoint when_;
  bool in_host_time_ = false;
};

}  // namespace o2lab
