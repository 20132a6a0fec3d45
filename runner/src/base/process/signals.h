// SPDX-License-Identifier: GPL-2.0-or-later
// Turns termination signals into a stop request that poll loops can watch.
#pragma once

#include <signal.h>

#include <array>

#include "base/fd.h"

namespace o2lab {

/// While this object exists, SIGINT, SIGTERM and SIGHUP raise stop() instead of ending the process. At most
/// one may exist at a time.
class StopSignalHandler {
 public:
  StopSignalHandler();
  StopSignalHandler(const StopSignalHandler&) = delete;
  StopSignalHandler& operator=(const StopSignalHandler&) = delete;
  ~StopSignalHandler();

  const StopFd& stop() const { return stop_; }
  /// Returns the first signal that was received, or 0.
  int first_signal_received() const;

 private:
  static constexpr std::array<int, 3> signals_{SIGINT, SIGTERM, SIGHUP};
  StopFd stop_;
  std::array<struct sigaction, signals_.size()> before_{};
};

/// Returns the file descriptor of the current StopSignalHandler, or -1 if there is none. The descriptor
/// becomes readable at the first signal. Use it in code that has no access to the run's StopFd.
int stop_signal_fd();

}  // namespace o2lab
