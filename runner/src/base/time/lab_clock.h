// SPDX-License-Identifier: GPL-2.0-or-later
// The runner's interface to the lab clock: creating the clock, choosing its speed, and marking threads as
// busy or idle. base/time/clock_page.h explains how the clock works.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"

struct o2lab_clock;

namespace o2lab {

/// The speeds of the lab clock, as multiples of the host clock's speed.
struct ClockSpeed {
  int busy_factor =
      1;  ///< multiple of the host clock's speed while a node or the runner is busy, 1 to kMaxSpeed
  /// multiple of the host clock's speed while all nodes and the runner are idle, busy_factor to kMaxSpeed
  int idle_factor = 1;

  static constexpr int kMaxSpeed = 64;
  bool is_real_time() const { return idle_factor == 1; }
  bool is_constant() const { return busy_factor == idle_factor; }
  bool operator==(const ClockSpeed&) const = default;
};

/// Parses "real", "auto" or "skip" (idle time is fast-forwarded) or a constant speed from 1 to
/// ClockSpeed::kMaxSpeed. Throws ErrorKind::input for any other text.
ClockSpeed parse_clock_speed(const std::string& text);
/// Formats a clock speed as "real", "auto" or a number, which parse_clock_speed() accepts.
std::string text_of(const ClockSpeed& pace);
/// Returns a slower speed, for retrying work that may have failed because the clock was too fast. Repeated
/// calls end at real time.
ClockSpeed slower_speed(const ClockSpeed& pace);

struct LagPeriod {
  TimePoint from, to;
};

/// Makes Clock run at a different speed than the host's clock, in this process and in every process that maps
/// the file. At most one LabClock may exist at a time. A new one continues from the current value of Clock.
/// After its destruction, Clock runs in real time.
class LabClock {
 public:
  /// Creates `file`. `tsc_khz` is the frequency of the guests' TSC, or 0 if the guests read the host's TSC.
  LabClock(const fs::path& file, ClockSpeed pace, unsigned tsc_khz);
  ~LabClock();
  LabClock(const LabClock&) = delete;
  LabClock& operator=(const LabClock&) = delete;

  const fs::path& file() const { return file_; }
  ClockSpeed clock_speed() const { return clock_speed_; }
  /// Returns the latest periods in which a node has waited for the host. They are unordered, and may overlap.
  std::vector<LagPeriod> lag_periods() const;

 private:
  fs::path file_;
  ClockSpeed clock_speed_;
  o2lab_clock* shared_page_;
};

/// Makes Clock in this process follow the LabClock that another process has created in `file`. Throws
/// ErrorKind::infra if the file cannot be mapped.
void attach_to_lab_clock(const fs::path& file);

/// Marks a node as idle and removes its deadline. Call it after the node's QEMU has exited or was stopped,
/// because such a QEMU cannot do that itself.
void mark_node_stopped(int node);

/// Call this before a fault releases a stopped node or a held disk request, so that the wait is no lag.
void record_end_of_injected_delay();

/// Returns whether a QEMU of the node has attached to the clock since the last call.
bool take_clock_attachment(int node);
/// Returns why a QEMU could not follow the clock and has exited since the last call; normally empty.
std::string take_clock_error();

/// Marks this thread as busy while the object exists, except inside an IdleScope. An "auto" clock does not
/// fast-forward meanwhile. Threads without a BusyScope do only short work and are not counted.
class BusyScope {
 public:
  BusyScope();
  ~BusyScope();
  BusyScope(const BusyScope&) = delete;
  BusyScope& operator=(const BusyScope&) = delete;

 private:
  bool was_busy_;
};

/// Marks this thread as idle while the object exists, so that the clock may fast-forward. Use it while
/// waiting for nodes or for time to pass.
class IdleScope {
 public:
  IdleScope();
  ~IdleScope();
  IdleScope(const IdleScope&) = delete;
  IdleScope& operator=(const IdleScope&) = delete;

 private:
  bool was_busy_;
};

}  // namespace o2lab
