// SPDX-License-Identifier: GPL-2.0-or-later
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

  /// Makes one run of each kind. Returns the results as text.
  std::string round();

  std::vector<BenchFigure> figures() const { return {time_, cpu_}; }
  /// Medians of both kinds as text, one line per measurement.
  std::string medians() const;

 private:
  /// Results of one run, in seconds.
  struct Run {
    double heartbeat = 0;  ///< from starting heartbeat on the first node until all are connected
    double mount = 0;      ///< from then to the last mount
    /// From the kill to the survivor's first write under the lock that the dead node held.
    double recovery = 0;
    double runner = 0;  ///< CPU time of this process, including switch and recorders, during all of that
    double paths = 0;   ///< CPU time of nbdkit
    double qemu = 0;    ///< CPU time of the guests
    double time() const { return heartbeat + mount + recovery; }
  };
  Run run(bool record);
  double recovery(Cluster& cluster);

  ManualLab& lab_;
  const StopFd& stop_;
  std::vector<Run> with_, without_;
  BenchFigure time_{.name = "switch and recorders: mount_to_recovery with / without", .goal = 1.05};
  BenchFigure cpu_{.name = "switch and recorders: runner_and_nbdkit_cpu added / qemu_cpu", .goal = 0.05};
};

}  // namespace o2lab
