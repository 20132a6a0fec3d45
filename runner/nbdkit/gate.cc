// SPDX-License-Identifier: GPL-2.0-or-later
#include "gate.h"

#include <algorithm>

#include "base/timed_wait.h"

namespace o2lab {

Gate::Pass Gate::enter(bool write, uint64_t offset, uint64_t length) {
  using Kind = DiskRules::Decision::Kind;
  DiskRules::Request request{write, offset, length, {}};
  std::unique_lock lock(mutex_);
  for (;;) {
    const DiskRules::Decision decision = rules_.evaluate(request, Clock::now());
    if (decision.kind == Kind::fail) return {};
    if (decision.kind == Kind::go) return {this, in_flight_.insert(in_flight_.end(), std::move(request))};
    load_.max_held = std::max(load_.max_held, ++load_.held);
    const uint64_t generation = generation_;
    if (decision.kind == Kind::hang)
      changed_.wait(lock);
    else
      wait_until(changed_, lock, decision.until);
    --load_.held;
    if (generation != generation_ && asleep_ > 0 && --asleep_ == 0) progress_.notify_all();
  }
}

void Gate::wake(std::unique_lock<std::mutex>& lock) {
  ++generation_;
  asleep_ = load_.held;
  changed_.notify_all();
  progress_.wait(lock, [&] { return asleep_ == 0; });
}

void Gate::leave(std::list<DiskRules::Request>::iterator request) {
  const std::lock_guard lock(mutex_);
  in_flight_.erase(request);
  progress_.notify_all();
}

void Gate::set(int number, const DiskRule& rule) {
  std::unique_lock lock(mutex_);
  rules_.set(number, rule);
  load_.max_held = load_.held;
  changed_.notify_all();
  progress_.wait(lock, [&] {
    return std::none_of(in_flight_.begin(), in_flight_.end(), [&](const DiskRules::Request& request) {
      return rule.is_for(request.write, request.offset, request.length);
    });
  });
}

bool Gate::clear(int number) {
  std::unique_lock lock(mutex_);
  const bool existed = rules_.clear(number);
  wake(lock);
  return existed;
}

void Gate::clear_all() {
  std::unique_lock lock(mutex_);
  rules_.clear_all();
  wake(lock);
}

Gate::Load Gate::load() {
  const std::lock_guard lock(mutex_);
  load_.rules = rules_.size();
  return load_;
}

}  // namespace o2lab
