// SPDX-License-Identifier: GPL-2.0-or-later
// The event loop that reads the consoles and trace ports of all nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

#include "base/fd.h"

namespace o2lab {

/// One thread that waits for many descriptors (epoll(7), level-triggered): the consoles and trace ports of
/// all nodes.
class ReaderLoop {
 public:
  /// Called on the loop's thread when the descriptor is readable or hung up. Must not block and must not
  /// throw.
  using Ready = std::function<void()>;

  ReaderLoop();
  ~ReaderLoop();
  ReaderLoop(const ReaderLoop&) = delete;
  ReaderLoop& operator=(const ReaderLoop&) = delete;

  /// Starts to watch the descriptor, which must stay open until unwatch(). Throws ErrorKind::infra.
  void watch(int fd, Ready ready);
  /// Stops watching. From another thread this waits for a running callback to end, so the caller must not
  /// hold a lock that a callback takes.
  void unwatch(int fd);
  /// Calls `job` about every 200 ms on the loop's thread, until remove_periodic_job() with the same owner.
  void add_periodic_job(const void* owner, Ready job);
  /// Name in earlier releases.
  void tick(const void* owner, Ready job) { add_periodic_job(owner, std::move(job)); }
  void remove_periodic_job(const void* owner);
  void untick(const void* owner) { remove_periodic_job(owner); }  ///< earlier name
  /// Runs `job` while no callback runs. Any thread may call this, callbacks included.
  void run_between_callbacks(const std::function<void()>& job);
  /// Name in earlier releases.
  void exclusively(const std::function<void()>& job) { run_between_callbacks(job); }

 private:
  void run_event_loop();
  void run_periodic_jobs();
  void dispatch(int fd, uint64_t generation);

  const UniqueFd epoll_;
  const StopFd stop_;
  // The mutex is recursive because callbacks, which run with the mutex held, may call watch() and unwatch().
  std::recursive_mutex mutex_;
  struct Watched {
    uint64_t generation;
    std::shared_ptr<Ready> ready;
  };
  std::map<int, Watched> watched_;
  std::map<const void*, Ready> periodic_jobs_;
  uint64_t watch_generation_ = 0;
  std::thread thread_;
};

}  // namespace o2lab
