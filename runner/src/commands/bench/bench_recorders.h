// SPDX-License-Identifier: GPL-2.0-or-later
// The `recorders` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Measures the cost of the network switch and the recorders. Two nodes mount a volume, one is killed, and
/// the other writes again. Runs alternate between recording everything (frames, disk requests, trace events)
/// and a direct connection without recording.
class BenchRecorders {
 public:
  BenchRecorders(ManualLab& lab, const StopFd& stop) : lab_(lab), stop_(stop) {}

  /// Makes one run with recording and one without. Returns the results as text.
  std::string run_round();

  std::vector<BenchMetric> metrics() const { return {time_, cpu_}; }
  /// Returns the medians with and without recording as text, one line per measurement.
  std::string medians() const;

 private:
  /// Results of one run, in seconds.
  struct Run {
    double heartbeat = 0;  ///< from starting heartbeat on the first node until all are connected
    double mount = 0;      ///< from the end of `heartbeat` until all have mounted
    /// From the kill to the survivor's first write under the lock that the dead node held.
    double recovery = 0;
    double runner = 0;  ///< CPU time of this process, including switch and recorders, in all phases
    double paths = 0;   ///< CPU time of nbdkit
    double qemu = 0;    ///< CPU time of the guests
    double time() const { return heartbeat + mount + recovery; }
  };
  Run run(bool record);
  double recovery(Cluster& cluster);

  ManualLab& lab_;
  const StopFd& stop_;
  std::vector<Run> with_, without_;
  BenchMetric time_{.name = "switch and recorders: mount_to_recovery with / without", .goal = 1.05};
  BenchMetric cpu_{.name = "switch and recorders: runner_and_nbdkit_cpu added / qemu_cpu", .goal = 0.05};
};

}  // namespace o2lab
