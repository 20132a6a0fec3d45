// SPDX-License-Identifier: GPL-2.0-or-later
#include "gate.h"

#include <algorithm>

#include "base/time/lab_clock.h"
#include "base/time/timed_wait.h"

namespace o2lab {

RequestGate::RequestPermit RequestGate::admit_request(int path, bool write, uint64_t offset,
                                                      uint64_t length) {
  using Kind = DiskRules::Decision::Kind;
  DiskRules::Request request{write, offset, length, {}, {}, path};
  std::unique_lock lock(mutex_);
  for (;;) {
    const DiskRules::Decision decision = rules_.evaluate(request, Clock::now());
    if (decision.kind == Kind::fail) return {};
    if (decision.kind == Kind::go) return {this, in_flight_.insert(in_flight_.end(), std::move(request))};
    hold_stats_.max_held = std::max(hold_stats_.max_held, ++hold_stats_.held);
    on_hold_();
    const uint64_t generation = wake_count_;
    if (decision.kind == Kind::hang)
      rules_changed_.wait(lock);
    else
      wait_until(rules_changed_, lock, decision.until);
    --hold_stats_.held;
    record_end_of_injected_delay();
    if (generation != wake_count_ && unevaluated_requests_ > 0 && --unevaluated_requests_ == 0)
      request_progress_.notify_all();
  }
}

void RequestGate::wake_blocked_requests(std::unique_lock<std::mutex>& lock) {
  ++wake_count_;
  unevaluated_requests_ = hold_stats_.held;
  rules_changed_.notify_all();
  request_progress_.wait(lock, [&] { return unevaluated_requests_ == 0; });
}

void RequestGate::finish_request(std::list<DiskRules::Request>::iterator request) {
  const std::lock_guard lock(mutex_);
  in_flight_.erase(request);
  request_progress_.notify_all();
}

void RequestGate::set_rule(int number, const DiskRule& rule) {
  std::unique_lock lock(mutex_);
  rules_.set(number, rule);
  hold_stats_.max_held = hold_stats_.held;
  rules_changed_.notify_all();
  request_progress_.wait(lock, [&] {
    return std::none_of(in_flight_.begin(), in_flight_.end(),
                        [&](const DiskRules::Request& request) { return request.is_affected_by(rule); });
  });
}

bool RequestGate::clear_rule(int number) {
  std::unique_lock lock(mutex_);
  const bool existed = rules_.clear(number);
  wake_blocked_requests(lock);
  return existed;
}

void RequestGate::clear_all_rules() {
  std::unique_lock lock(mutex_);
  rules_.clear_all();
  wake_blocked_requests(lock);
}

std::optional<uint64_t> RequestGate::affected_requests(int number) {
  const std::lock_guard lock(mutex_);
  return rules_.affected_requests(number);
}

RequestGate::HoldStats RequestGate::hold_stats() {
  const std::lock_guard lock(mutex_);
  hold_stats_.rules = rules_.size();
  return hold_stats_;
}

}  // namespace o2lab
