// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/cpu_time.h"

#include <time.h>
#include <unistd.h>

namespace o2lab {

std::optional<Duration> cpu_time_of(pid_t pid) {
  clockid_t clock{};
  timespec used{};
  if (::clock_getcpuclockid(pid, &clock) != 0 || ::clock_gettime(clock, &used) != 0) return std::nullopt;
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

Duration own_cpu_time() {
  return cpu_time_of(::getpid()).value_or(Duration::zero());
}

}  // namespace o2lab
