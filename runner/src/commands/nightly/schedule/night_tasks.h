// SPDX-License-Identifier: GPL-2.0-or-later
// Lets the configurations of a night wait for their child processes at the same time.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "base/clock.h"

namespace o2lab {

/// A task that needs several resources locks them in this order.
enum class NightResource {
  investigations,  ///< investigations.json and the roots of its kernels
  builds,          ///< the compilers, and the commit that a kernel tree has checked out
  git,             ///< the .git directories and git.log
};

/// Cooperative threads. Only one task executes at a time, and another takes over only inside the waiting
/// methods of this class. Code between two waits therefore needs no lock for the files of the night. The
/// thread that creates the object is a task too.
class NightTasks {
 public:
  NightTasks() { turn_.lock(); }
  NightTasks(const NightTasks&) = delete;
  NightTasks& operator=(const NightTasks&) = delete;
  ~NightTasks() { turn_.unlock(); }

  void start(std::function<void()> task);
  /// Waits for all started tasks, and throws the first exception that has ended one.
  void join();
  bool has_exception() const { return exception_ != nullptr; }

  /// Lets other tasks execute during `wait`, which must use nothing that they share.
  void yield_during(const std::function<void()>& wait);
  /// A task that makes `is_met` true must call notify(), or end.
  void wait_until(const std::function<bool()>& is_met) { changed_.wait(turn_, is_met); }
  void wait_for_notification(Duration limit) { changed_.wait_for(turn_, limit); }
  void notify() { changed_.notify_all(); }

 private:
  friend class TaskLock;
  struct LockState {
    bool is_held = false;
    std::multiset<int> waiting_ranks;
  };

  std::mutex turn_;
  std::condition_variable_any changed_;
  std::vector<std::thread> threads_;
  std::exception_ptr exception_;
  std::map<NightResource, LockState> locks_;
};

/// Holds a resource across waits. Among the waiting tasks, the one with the lowest rank gets it.
class TaskLock {
 public:
  TaskLock(NightTasks& tasks, NightResource resource, int rank);
  TaskLock(const TaskLock&) = delete;
  TaskLock& operator=(const TaskLock&) = delete;
  ~TaskLock();

 private:
  NightTasks& tasks_;
  NightTasks::LockState& state_;
};

}  // namespace o2lab
