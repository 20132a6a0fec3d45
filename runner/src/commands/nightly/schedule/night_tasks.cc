// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_tasks.h"

#include <utility>

namespace o2lab {

void NightTasks::start(std::function<void()> task) try {
  threads_.emplace_back([this, task = std::move(task)] {
    const std::lock_guard turn(turn_);
    try {
      task();
    } catch (...) {
      if (!exception_) exception_ = std::current_exception();
    }
    notify();
  });
} catch (const std::system_error&) {
  exception_ = std::current_exception();
}

void NightTasks::join() {
  for (std::thread& thread : std::exchange(threads_, {})) yield_during([&] { thread.join(); });
  if (exception_) std::rethrow_exception(std::exchange(exception_, nullptr));
}

void NightTasks::yield_during(const std::function<void()>& wait) {
  turn_.unlock();
  try {
    wait();
  } catch (...) {
    turn_.lock();
    throw;
  }
  turn_.lock();
}

TaskLock::TaskLock(NightTasks& tasks, NightResource resource, int rank)
    : tasks_(tasks), state_(tasks.locks_[resource]) {
  const auto place = state_.waiting_ranks.insert(rank);
  tasks_.wait_until([&] { return !state_.is_held && place == state_.waiting_ranks.begin(); });
  state_.waiting_ranks.erase(place);
  state_.is_held = true;
}

TaskLock::~TaskLock() {
  state_.is_held = false;
  tasks_.notify();
}

}  // namespace o2lab
