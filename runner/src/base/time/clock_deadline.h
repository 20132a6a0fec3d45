// SPDX-License-Identifier: GPL-2.0-or-later
// Registers a time that the runner waits for as a deadline of the lab clock.
#pragma once

#include "base/clock.h"

namespace o2lab {

/// Keeps an "auto" clock (base/time/lab_clock.h) from fast-forwarding past `at` while the object exists. A
/// thread that waits for `at` then wakes as punctually as in real time.
class ClockDeadline {
 public:
  explicit ClockDeadline(TimePoint at);
  ~ClockDeadline();
  ClockDeadline(const ClockDeadline&) = delete;
  ClockDeadline& operator=(const ClockDeadline&) = delete;

 private:
  TimePoint at_;
};

}  // namespace o2lab
