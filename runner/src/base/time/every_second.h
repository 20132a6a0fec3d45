// SPDX-License-Identifier: GPL-2.0-or-later
// A background thread that calls a function once per second.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace o2lab {

/// Calls a function every second, on its own thread, while the object exists.
class OncePerSecondThread {
 public:
  explicit OncePerSecondThread(std::function<void()> work)
      : thread_([this, work = std::move(work)](const std::stop_token& stop) {
          std::unique_lock lock(mutex_);
          // Nothing notifies the condition variable: this waits for one second or for the stop request.
          while (!sleep_condition_.wait_for(lock, stop, std::chrono::seconds(1), [] { return false; }) &&
                 !stop.stop_requested())
            work();
        }) {}

 private:
  std::mutex mutex_;
  std::condition_variable_any sleep_condition_;
  std::jthread thread_;
};

}  // namespace o2lab
