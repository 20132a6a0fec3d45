// SPDX-License-Identifier: GPL-2.0-or-later
// The host's date, for everything that a user reads as a date. wall_time() counts lab time, which is ahead
// once the clock has skipped idle time.
#pragma once

#include "base/clock.h"

namespace o2lab {

/// Returns the host's wall clock minus the lab clock at this moment, in ns.
inline int64_t current_wall_offset_ns() {
  const Duration host = HostClock::now().time_since_epoch();
  return wall_offset_ns() + host.count() - to_ns(Clock::now());
}

/// Returns the host's date in the format of wall_time().
inline std::string real_date_now() {
  return wall_time(TimePoint(HostClock::now().time_since_epoch()));
}

}  // namespace o2lab
