// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/wait.h"

#include <algorithm>
#include <vector>

#include "base/time/clock_stop.h"
#include "base/time/lab_clock.h"
#include "base/time/timed_wait.h"
#include "base/timeout_error.h"

namespace o2lab {

void WaitHub::notify() {
  {
    const std::lock_guard lock(mutex_);
    ++notify_count_;
  }
  changed_.notify_all();
}

WaitHub::Guard::~Guard() {
  if (hub_ == nullptr) return;
  const std::lock_guard lock(hub_->mutex_);
  hub_->interrupt_callbacks_.erase(at_);
}

WaitHub::Guard WaitHub::add_interrupt(Interrupt interrupt) {
  const std::lock_guard lock(mutex_);
  return Guard(this, interrupt_callbacks_.insert(interrupt_callbacks_.end(), std::move(interrupt)));
}

void WaitHub::check() {
  std::vector<Interrupt> installed;
  {
    const std::lock_guard lock(mutex_);
    installed.assign(interrupt_callbacks_.begin(), interrupt_callbacks_.end());
  }
  for (const Interrupt& interrupt : installed)
    if (std::optional<Error> error = interrupt()) throw *error;
}

void WaitHub::on_before_release(std::function<void()> callback) {
  const std::lock_guard lock(mutex_);
  before_release_ = std::move(callback);
}

void WaitHub::before_release() {
  std::function<void()> callback;
  {
    const std::lock_guard lock(mutex_);
    callback = before_release_;
  }
  if (callback) callback();
}

std::string WaitHub::longest_wait() const {
  const std::lock_guard lock(mutex_);
  if (active_waits_.empty()) return {};
  const Pending& one = active_waits_.front();
  return fmt::format("{} for {}{}{}", human(Clock::now() - one.since), one.what, one.last.empty() ? "" : ": ",
                     one.last);
}

void WaitHub::wait(const std::string& what, Deadline deadline, const Predicate& predicate, Duration every,
                   Ask ask) {
  const TimePoint start = Clock::now();
  std::optional<IdleScope> idle;
  if (!deadline.is_in_host_time()) idle.emplace();
  // This guard keeps the wait listed in active_waits_ until the function returns or throws.
  struct PendingGuard {
    PendingGuard(WaitHub& hub, Pending pending) : owner(hub) {
      const std::lock_guard lock(owner.mutex_);
      at = owner.active_waits_.insert(owner.active_waits_.end(), std::move(pending));
    }
    ~PendingGuard() {
      const std::lock_guard lock(owner.mutex_);
      owner.active_waits_.erase(at);
    }
    void set_last_seen(const std::string& last) const {
      const std::lock_guard lock(owner.mutex_);
      at->last = last;
    }
    WaitHub& owner;
    std::list<Pending>::iterator at;
  };
  const PendingGuard guard(*this, {what, start, {}});
  for (;;) {
    uint64_t before = 0;
    {
      const std::lock_guard lock(mutex_);
      before = notify_count_;
    }
    check();
    const PredicateResult seen = predicate();
    if (seen.done) return;
    guard.set_last_seen(seen.last);
    if (deadline.passed())
      fail_after_waiting(Clock::now() - start, "waited {} for {}; last seen: {}", human(Clock::now() - start),
                         what, seen.last.empty() ? "nothing" : seen.last);
    if (lab_clock_is_stopped()) {
      // The next evaluation would never be due, but a node can still be powered off.
      std::unique_lock lock(mutex_);
      changed_.wait_for(lock, kStoppedClockPollInterval);
      continue;
    }
    const TimePoint now = Clock::now();
    const Duration pause = ask == Ask::polled ? std::max(every, (now - start) / 50) : every;
    const TimePoint next = std::min(now + pause, deadline.when());
    while (Clock::now() < next) {
      {
        std::unique_lock lock(mutex_);
        wait_until(changed_, lock, next, [&] { return notify_count_ != before; });
        before = notify_count_;
      }
      if (ask == Ask::on_notice) break;
      check();
    }
  }
}

}  // namespace o2lab
