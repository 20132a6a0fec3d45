// SPDX-License-Identifier: GPL-2.0-or-later
// Stops the lab clock while gdb has stopped the nodes. This works at every speed of the clock, also in real
// time, where a lab has no LabClock. It affects Clock in the runner and in nbdkit. QEMU needs no part in it,
// because a paused guest's clocks do not advance.
#pragma once

#include "base/clock.h"
#include "base/fd.h"

namespace o2lab {

/// Makes stop_lab_clock() work while the object exists. At most one may exist at a time.
class StoppableClock {
 public:
  /// Creates a file in `runtime_dir` through which other processes follow the stops.
  explicit StoppableClock(const fs::path& runtime_dir);
  ~StoppableClock();
  StoppableClock(const StoppableClock&) = delete;
  StoppableClock& operator=(const StoppableClock&) = delete;
};

/// Returns the file of this process's StoppableClock, or an empty path if there is none.
fs::path clock_stop_file();
/// Makes Clock in this process follow the stops in the clock_stop_file() of another process.
void follow_clock_stops(const fs::path& file);

/// Keeps Clock::now() constant until restart_lab_clock(). No Deadline passes meanwhile.
void stop_lab_clock();
/// Lets Clock continue from the time at which it was stopped.
void restart_lab_clock();
bool lab_clock_is_stopped();
/// Returns whether the clock of the lab with this runtime directory is stopped. For other processes.
bool lab_clock_is_stopped(const fs::path& runtime_dir);

/// Returns the lab time in ns as if the clock had never been stopped. It is defined in lab_clock.cc.
int64_t running_clock_ns() noexcept;

/// The interval in host time at which a wait checks whether a stopped clock runs again.
inline constexpr Duration kStoppedClockPollInterval = 20ms;

}  // namespace o2lab
