// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/tsc.h"

#include <poll.h>

#include <cmath>

#include "base/clock.h"
#ifdef __x86_64__
#include <x86intrin.h>
#endif

namespace o2lab {

#ifdef __x86_64__
namespace {

struct TscSample {
  int64_t ns = 0;
  uint64_t ticks = 0;
};

int64_t host_ns() {
  return Duration(HostClock::now().time_since_epoch()).count();
}

// Reads the TSC and the host's monotonic clock as close to the same moment as possible, by taking the fastest
// of eight attempts.
TscSample sample_tsc() {
  TscSample best;
  int64_t shortest = INT64_MAX;
  for (int i = 0; i < 8; ++i) {
    const int64_t before = host_ns();
    const uint64_t ticks = __rdtsc();
    const int64_t after = host_ns();
    if (after - before >= shortest) continue;
    shortest = after - before;
    best = {before + (after - before) / 2, ticks};
  }
  return best;
}

unsigned measure_tsc_khz() {
  const TscSample first = sample_tsc();
  ::poll(nullptr, 0, 20);
  const TscSample last = sample_tsc();
  // TSC ticks per ns are a frequency in GHz; the factor 1e6 converts that to kHz.
  return static_cast<unsigned>(std::lround(static_cast<double>(last.ticks - first.ticks) * 1e6 /
                                           static_cast<double>(last.ns - first.ns)));
}

}  // namespace

unsigned host_tsc_khz() {
  static const unsigned khz = measure_tsc_khz();
  return khz;
}
#else
unsigned host_tsc_khz() {
  return 0;
}
#endif

unsigned guest_tsc_khz() {
  constexpr unsigned kRound = 100;
  return (host_tsc_khz() + kRound / 2) / kRound * kRound;
}

}  // namespace o2lab
