// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/reader_loop.h"

#include <sys/epoll.h>

#include <cerrno>
#include <utility>

#include "base/clock.h"
#include "base/error.h"

namespace o2lab {

namespace {

// Packs a file descriptor and a generation number into the user data of an epoll event. A descriptor may be
// closed and reopened between epoll_wait() and the handling of its event; the generation then shows that the
// event is stale. A 32-bit generation cannot wrap in that time.
uint64_t make_epoll_tag(int fd, uint64_t generation) {
  return (generation << 32) | static_cast<uint32_t>(fd);
}

}  // namespace

ReaderLoop::ReaderLoop() : epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
  if (!epoll_) fail_errno("epoll_create1");
  watch(stop_.get(), [] {});
  thread_ = std::thread([this] { run_event_loop(); });
}

ReaderLoop::~ReaderLoop() {
  stop_.raise();
  thread_.join();
}

void ReaderLoop::watch(int fd, Ready ready) {
  const std::lock_guard lock(mutex_);
  const uint64_t generation = ++watch_generation_ & 0xffffffffu;
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = make_epoll_tag(fd, generation);
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) != 0) fail_errno("epoll_ctl");
  watched_[fd] = {generation, std::make_shared<Ready>(std::move(ready))};
}

void ReaderLoop::unwatch(int fd) {
  const std::lock_guard lock(mutex_);
  if (watched_.erase(fd) != 0) ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr);
}

void ReaderLoop::add_periodic_job(const void* owner, Ready job) {
  const std::lock_guard lock(mutex_);
  periodic_jobs_[owner] = std::move(job);
}

void ReaderLoop::remove_periodic_job(const void* owner) {
  const std::lock_guard lock(mutex_);
  periodic_jobs_.erase(owner);
}

void ReaderLoop::run_between_callbacks(const std::function<void()>& job) {
  const std::lock_guard lock(mutex_);
  job();
}

void ReaderLoop::run_event_loop() {
  constexpr Duration tick_interval = 200ms;
  epoll_event events[16];
  TimePoint next = Clock::now() + tick_interval;
  while (!stop_.raised()) {
    const int n = ::epoll_wait(epoll_.get(), events, 16, Deadline::at(next).poll_ms());
    for (int i = 0; i < n; ++i)
      dispatch(static_cast<int>(events[i].data.u64 & 0xffffffffu), events[i].data.u64 >> 32);
    if (Clock::now() < next) continue;
    next = Clock::now() + tick_interval;
    run_periodic_jobs();
  }
}

void ReaderLoop::run_periodic_jobs() {
  const std::lock_guard lock(mutex_);
  for (const auto& [owner, job] : periodic_jobs_) job();
}

void ReaderLoop::dispatch(int fd, uint64_t generation) {
  const std::lock_guard lock(mutex_);
  const auto found = watched_.find(fd);
  if (found == watched_.end() || found->second.generation != generation) return;
  // Keep a reference, because the callback may unwatch its own descriptor.
  const std::shared_ptr<Ready> ready = found->second.ready;
  (*ready)();
}

}  // namespace o2lab
