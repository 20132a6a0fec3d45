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
constexpr Duration kSlowReplyThreshold = 10ms;
constexpr int kExtraPingsAfterSlowReply = 4;

}  // namespace

void ClockPinger::send_request() {
  // The time is read before sending, so that it is a lower bound for when the request leaves.
  sent_at_ = Clock::now();
  awaiting_reply_ = send_(fmt::format("clock={}\n", ++request_number_));
}

void ClockPinger::tick(TimePoint now) {
  const std::lock_guard lock(mutex_);
  if (request_number_ == 0 || now - sent_at_ >= (awaiting_reply_ ? kReplyTimeout : kPingInterval)) {
    request_is_periodic_ = true;
    send_request();
  }
}

bool ClockPinger::consume_clock_reply(const TraceLine& line, TimePoint at) {
  if (line.event != "tracing_mark_write") return false;
  const auto number = line.fields.find("clock");
  if (number == line.fields.end()) return false;
  const std::lock_guard lock(mutex_);
  if (!awaiting_reply_ || number->second != std::to_string(request_number_)) return true;
  awaiting_reply_ = false;
  samples_.push_back({to_ns(sent_at_), std::llround(line.guest_seconds * 1e9), to_ns(at)});
  // A slow reply means that the host was busy or the guest was paused. Take more samples for a better
  // estimate.
  if (std::exchange(request_is_periodic_, false) && at - sent_at_ > kSlowReplyThreshold)
    extra_pings_left_ += kExtraPingsAfterSlowReply;
  if (extra_pings_left_ > 0) {
    --extra_pings_left_;
    send_request();
  }
  return true;
}

GuestClock ClockPinger::clock() const {
  const std::lock_guard lock(mutex_);
  return GuestClock(samples_);
}

}  // namespace o2lab
