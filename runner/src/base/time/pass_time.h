// SPDX-License-Identifier: GPL-2.0-or-later
// An interruptible sleep on the lab clock.
#pragma once

#include "base/time/clock_deadline.h"
#include "base/wait.h"

namespace o2lab {

/// Sleeps until the lab time `until`. If `hub` reports an error meanwhile, such as a node's panic, that error
/// is thrown at once.
inline void sleep_interruptibly_until(WaitHub& hub, const std::string& what, TimePoint until) {
  const ClockDeadline exact(until);
  hub.wait(
      what, Deadline::at(until + 10s),
      [until] {
        return PredicateResult{Clock::now() >= until, "it is not time yet"};
      },
      10ms);
}

}  // namespace o2lab
