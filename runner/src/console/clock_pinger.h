// SPDX-License-Identifier: GPL-2.0-or-later
// Measures the offset between a guest's trace clock and the host's clock with ping requests.
#pragma once

#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "console/guest_clock.h"
#include "console/trace_line.h"

namespace o2lab {

/// Samples the clock of one boot of a node. The guest's init copies each request from the trace port into the
/// trace buffer (images/init/trace.c), so the request comes back with a time stamp of the trace clock. Only
/// one request is outstanding at a time. Requests are sent in a burst at the start and after a slow reply,
/// otherwise once per second. All methods are thread-safe.
class ClockPinger {
 public:
  /// Sends a line to the guest. Returns false if the line cannot be sent at the moment.
  using Send = std::function<bool(std::string_view)>;
  explicit ClockPinger(Send send) : send_(std::move(send)) {}

  /// Sends a request when one is due. Call it regularly (ReaderLoop::add_periodic_job()).
  void tick(TimePoint now);
  /// Consumes the line if it is a reply to a clock request, and returns whether it was.
  bool consume_clock_reply(const TraceLine& line, TimePoint at);
  /// Name in earlier releases.
  bool take(const TraceLine& line, TimePoint at) { return consume_clock_reply(line, at); }
  /// Returns the mapping from guest time to host time that follows from all samples so far.
  GuestClock clock() const;

 private:
  void send_request();

  const Send send_;
  mutable std::mutex mutex_;
  std::vector<ClockSample> samples_;
  int64_t request_number_ = 0;        // sequence number of the latest request
  bool awaiting_reply_ = false;       // the latest request has no reply yet
  bool request_is_periodic_ = false;  // the latest request was sent by tick(), not as a follow-up
  int extra_pings_left_ = 8;          // requests still to be sent directly after a reply
  TimePoint sent_at_;
};

}  // namespace o2lab
