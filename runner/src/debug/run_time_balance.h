// SPDX-License-Identifier: GPL-2.0-or-later
// Decides when the other nodes of a lab (the peers) run while gdb stops and resumes one node (the target).
#pragma once

#include <optional>

#include "base/clock.h"

namespace o2lab {

/// Keeps the time that the peers have run close to the time that the target has run. Pausing and resuming the
/// peers takes much longer than a single step or the test of a breakpoint's condition. If the peers followed
/// each of those, they would declare the target dead; if they never did, the target would declare them dead.
class RunTimeBalance {
 public:
  using Time = HostClock::time_point;
  /// The peers follow a target that has run this long without a stop.
  static constexpr Duration kLongRun = 30ms;
  /// The peers also follow a target that has gained this much on them in short runs.
  static constexpr Duration kMaxLead = 100ms;

  void set_target_running(bool running, Time at) { target_.set_running(running, at); }
  void set_peers_running(bool running, Time at) { peers_.set_running(running, at); }
  bool target_runs() const { return target_.since.has_value(); }
  bool peers_run() const { return peers_.since.has_value(); }

  /// Returns whether the peers must be resumed before the target is.
  bool peers_must_start_first(Time now) const { return lead(now) >= kMaxLead; }
  /// Returns whether the peers must be resumed to follow the running target.
  bool peers_must_follow(Time now) const {
    return target_.since && now - *target_.since >= kLongRun && lead(now) >= Duration::zero();
  }

 private:
  struct Stopwatch {
    Duration earlier = Duration::zero();
    std::optional<Time> since;

    Duration total(Time now) const { return earlier + (since ? now - *since : Duration::zero()); }
    void set_running(bool running, Time at) {
      earlier = total(at);
      since = running ? std::optional(at) : std::nullopt;
    }
  };
  Duration lead(Time now) const { return target_.total(now) - peers_.total(now); }

  Stopwatch target_, peers_;
};

}  // namespace o2lab
