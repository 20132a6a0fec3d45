// SPDX-License-Identifier: GPL-2.0-or-later
// Accompanies a hold or a park in a built-in scenario: starts the rivals that every scenario has, and ends
// the stall once the scenario's events have ended or are blocked by it.
#pragma once

#include <thread>

#include "caseapi/triggers.h"
#include "sweep/node_jobs.h"

namespace o2lab {

/// Returns a command that reads the status files of the cluster code, except those that crash this kernel.
std::string read_status_command(Lab& lab);

class SectionRivals {
 public:
  /// Outlasts the timers after which both lock managers purge an unused lock.
  static constexpr Duration kQuietTime = 16s;

  /// Does nothing unless a hold or park is armed.
  SectionRivals(Lab& lab, NodeJobs& jobs, bool uses_shared_lock);

  /// Lets the nodes 1 and 2 use a shared lock during a stall that begins from now on. They must keep the
  /// volume mounted.
  void use_shared_lock() { uses_shared_lock_ = true; }
  bool has_stalled() const;
  /// Keeps the stall in force for at least `time` from now.
  void extend_stall(Duration time = kQuietTime);
  /// Waits for the end of a stall that has begun.
  void finish();

 private:
  bool is_stalled() const;
  void accompany(const std::stop_token& stop);

  Lab& lab_;
  NodeJobs& jobs_;
  std::atomic<bool> uses_shared_lock_;
  const std::vector<TriggeredFault> stalls_;
  const std::string read_status_;
  std::atomic<TimePoint> release_at_{TimePoint()};
  std::jthread thread_;
};

}  // namespace o2lab
