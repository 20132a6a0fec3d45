// SPDX-License-Identifier: GPL-2.0-or-later
// Timed waits on condition variables, mutexes and futures, with timeouts in lab time.
#pragma once

#include <condition_variable>
#include <future>
#include <mutex>

#include "base/clock.h"

namespace o2lab {

/// Waits for a notification, at most until `until` in lab time; may return early without one.
inline void wait_until(std::condition_variable& changed, std::unique_lock<std::mutex>& lock,
                       TimePoint until) {
  const Duration left = until - Clock::now();
  if (left > Duration::zero()) changed.wait_for(lock, host_sleep_time(left));
}

/// Waits until `done()` is true; returns false when `until` passes first.
template <class Done>
bool wait_until(std::condition_variable& changed, std::unique_lock<std::mutex>& lock, TimePoint until,
                Done done) {
  while (!done()) {
    if (Clock::now() >= until) return false;
    wait_until(changed, lock, until);
  }
  return true;
}

/// Tries to lock `mutex` until the deadline; check the returned lock for success.
inline std::unique_lock<std::timed_mutex> try_lock_until_deadline(std::timed_mutex& mutex,
                                                                  Deadline deadline) {
  std::unique_lock lock(mutex, std::try_to_lock);
  while (!lock && !deadline.passed() && !lock.try_lock_for(host_sleep_time(deadline.left()))) {
  }
  return lock;
}

/// Waits for `work`; returns false when the deadline passes first.
template <class Result>
bool wait_for_future(const std::future<Result>& work, Deadline deadline) {
  while (work.wait_for(host_sleep_time(deadline.left())) == std::future_status::timeout)
    if (deadline.passed()) return false;
  return true;
}

}  // namespace o2lab
