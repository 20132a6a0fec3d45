// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/tsc.h"

#include <gtest/gtest.h>
#include <poll.h>

#include "base/clock.h"
#ifdef __x86_64__
#include <x86intrin.h>

namespace o2lab {
namespace tsc_test {

TEST(Tsc, RateHoldsOverALongerTime) {
  const unsigned khz = host_tsc_khz();
  const TimePoint before = Clock::now();
  const uint64_t first = __rdtsc();
  const TimePoint begun = Clock::now();
  ::poll(nullptr, 0, 200);
  const double min = to_seconds(Clock::now() - begun);
  const double counted = static_cast<double>(__rdtsc() - first) / 1000 / khz;
  // Two bounds, as the host may run something else between any two readings.
  EXPECT_GT(counted, 0.99 * min);
  EXPECT_LT(counted, 1.01 * to_seconds(Clock::now() - before));
}

}  // namespace tsc_test
}  // namespace o2lab
#endif
