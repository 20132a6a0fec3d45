// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/cpu_throttle.h"

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/error.h"
#include "base/time/lab_clock.h"

namespace o2lab {

namespace {

constexpr Duration kThrottlePeriod = 100ms;

}  // namespace

CpuThrottle::CpuThrottle(pid_t pid, int percent) {
  if (percent < 0 || percent > 99)
    fail(ErrorKind::input, "cannot throttle a CPU to {} %: use 0 to 99", percent);
  pidfd_ = UniqueFd(pid <= 0 ? -1 : static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!pidfd_)
    fail(ErrorKind::node_gone, "cannot throttle process {}: {}", pid,
         pid <= 0 ? "it is not on this host" : std::strerror(errno));
  thread_ = std::thread([this, percent] { throttle_loop(percent); });
}

CpuThrottle::~CpuThrottle() {
  stop_.raise();
  thread_.join();
  signal(SIGCONT);
}

void CpuThrottle::throttle_loop(int percent) const {
  for (bool stopped = true;; stopped = !stopped) {
    signal(stopped ? SIGSTOP : SIGCONT);
    // An unlimited sleep uses half of the maximum Duration, so that the arithmetic in host_sleep_time()
    // cannot overflow.
    const Duration duration =
        percent == 0 ? Duration::max() / 2 : kThrottlePeriod * (stopped ? 100 - percent : percent) / 100;
    if (!sleep_for(duration)) return;
  }
}

bool CpuThrottle::sleep_for(Duration duration) const {
  std::array<pollfd, 2> watched{{{stop_.get(), POLLIN, 0}, {pidfd_.get(), POLLIN, 0}}};
  const TimePoint begun = Clock::now();
  for (Duration left = duration; left > Duration::zero(); left = duration - (Clock::now() - begun)) {
    const int64_t nap = std::min<int64_t>(host_sleep_time(left).count(), 1'000'000'000);
    const timespec timeout{nap / 1'000'000'000, nap % 1'000'000'000};
    if (::ppoll(watched.data(), watched.size(), &timeout, nullptr) > 0) return false;
  }
  return true;
}

void CpuThrottle::signal(int number) const {
  record_end_of_injected_delay();
  ::syscall(SYS_pidfd_send_signal, pidfd_.get(), number, nullptr, 0);
}

}  // namespace o2lab
