// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/clock_pinger.h"

#include <fmt/format.h>

#include <cmath>
#include <utility>

namespace o2lab {

namespace {

constexpr Duration kPingInterval = 1s;
/// Timeout for the reply to a clock request. A missing reply was lost from the guest's trace buffer, or the
/// guest is suspended.
constexpr Duration kReplyTimeout = 10s;
constexpr Duration kSlowReply = 10ms;
constexpr int kFollowUps = 4;

}  // namespace

void ClockPinger::send_request() {
  // The time is read before sending, so that it is a lower bound for when the request leaves.
  sent_at_ = Clock::now();
  waiting_ = send_(fmt::format("clock={}\n", ++number_));
}

void ClockPinger::tick(TimePoint now) {
  const std::lock_guard lock(mutex_);
  if (number_ == 0 || now - sent_at_ >= (waiting_ ? kReplyTimeout : kPingInterval)) {
    is_periodic_ = true;
    send_request();
  }
}

bool ClockPinger::take(const TraceLine& line, TimePoint at) {
  if (line.event != "tracing_mark_write") return false;
  const auto number = line.fields.find("clock");
  if (number == line.fields.end()) return false;
  const std::lock_guard lock(mutex_);
  if (!waiting_ || number->second != std::to_string(number_)) return true;
  waiting_ = false;
  samples_.push_back({to_ns(sent_at_), std::llround(line.guest_seconds * 1e9), to_ns(at)});
  // A slow reply means that the host was busy or the guest was paused. Take more samples for a better
  // estimate.
  if (std::exchange(is_periodic_, false) && at - sent_at_ > kSlowReply) follow_ups_left_ += kFollowUps;
  if (follow_ups_left_ > 0) {
    --follow_ups_left_;
    send_request();
  }
  return true;
}

GuestClock ClockPinger::clock() const {
  const std::lock_guard lock(mutex_);
  return GuestClock(samples_);
}

}  // namespace o2lab
