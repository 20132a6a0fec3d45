// SPDX-License-Identifier: GPL-2.0-or-later
// The `recorders` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Measures the overhead of o2lab's virtual network switch and of recording Ethernet frames, disk requests
/// and trace events. In each run, two nodes mount a volume, one node is killed, and the other node writes to
/// the volume. Runs with full recording alternate with runs on a direct connection without recording.
class RecordingOverheadBenchmark {
 public:
  RecordingOverheadBenchmark(ManualLab& lab, const StopFd& stop) : lab_(lab), stop_(stop) {}

  /// Makes one run with recording and one without. Returns the results as text.
  std::string run_round();

  std::vector<BenchMetric> metrics() const { return {time_overhead_, cpu_overhead_}; }
  /// Returns the medians with and without recording as text, one line per measurement.
  std::string format_median_times() const;

 private:
  /// The wall-clock and CPU times of one benchmark run, in seconds.
  struct PhaseTimes {
    double heartbeat_seconds = 0;  ///< from the first heartbeat start until all nodes are connected
    double mount_seconds = 0;      ///< from all nodes being connected until all have mounted
    /// The time from killing one node until the surviving node has acquired the dead node's file lock and
    /// completed a write.
    double recovery_seconds = 0;
    double runner_cpu_seconds = 0;  ///< CPU time of o2lab itself, including its switch and recording
    double nbdkit_cpu_seconds = 0;  ///< CPU time of nbdkit, which serves the shared disk
    double qemu_cpu_seconds = 0;    ///< CPU time of the guests
    double total_seconds() const { return heartbeat_seconds + mount_seconds + recovery_seconds; }
  };
  PhaseTimes time_mount_and_recovery(bool record);
  double kill_node_and_time_recovery(Cluster& cluster);

  ManualLab& lab_;
  const StopFd& stop_;
  std::vector<PhaseTimes> runs_with_recording_, runs_without_recording_;
  BenchMetric time_overhead_{.name = "switch and recorders: mount_to_recovery with / without",
                             .max_acceptable_value = 1.05};
  BenchMetric cpu_overhead_{.name = "switch and recorders: runner_and_nbdkit_cpu added / qemu_cpu",
                            .max_acceptable_value = 0.05};
};

}  // namespace o2lab
