// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/timeouts.h"

#include <algorithm>

namespace o2lab {

Duration timer_slack(Duration timeout, unsigned hz) {
  const Duration tick = Duration(1s) / hz;
  const int64_t delta = (timeout + tick - 1ns) / tick;
  // Level n of the timer wheel holds delays of at least 63 << 3(n-1) ticks, with a granularity of 1 << 3n
  // ticks.
  unsigned level = 0;
  while (level < 8 && delta >= int64_t{63} << (3 * level)) ++level;
  return tick * ((int64_t{1} << (3 * level)) + 1);
}

Duration O2cbTimeouts::slack(Duration timeout) const {
  Duration max = 0s;
  for (const unsigned rate : hz) max = std::max(max, timer_slack(timeout, rate));
  return max;
}

}  // namespace o2lab
