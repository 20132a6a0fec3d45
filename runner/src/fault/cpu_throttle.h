// SPDX-License-Identifier: GPL-2.0-or-later
// Simulates a slow or hung host by limiting the CPU time of a QEMU process.
#pragma once

#include <sys/types.h>

#include <thread>

#include "base/clock.h"
#include "base/fd.h"

namespace o2lab {

/// Throttles a process with SIGSTOP and SIGCONT until the object is destroyed. The process runs only for a
/// fraction of each 100 ms period. For QEMU this slows the guest's CPU but not its clocks. libvirt's
/// vcpu_quota is no alternative, because it needs a cgroup, which the embedded driver does not get.
class CpuThrottle {
 public:
  /// `percent` is the percentage of time in which the process may run, from 0 to 99. The value 0 simulates a
  /// hung host. Throws ErrorKind::node_gone if the process does not exist.
  CpuThrottle(pid_t pid, int percent);
  ~CpuThrottle();
  CpuThrottle(const CpuThrottle&) = delete;
  CpuThrottle& operator=(const CpuThrottle&) = delete;

 private:
  void throttle_loop(int percent) const;
  /// Sleeps for `duration`. Returns false early if the throttling is stopped or the throttled process has
  /// exited.
  bool sleep_for(Duration duration) const;
  void signal(int number) const;

  UniqueFd pidfd_;  ///< a pidfd, so that signals never hit a new process with the same PID
  StopFd stop_;
  std::thread thread_;
};

}  // namespace o2lab
