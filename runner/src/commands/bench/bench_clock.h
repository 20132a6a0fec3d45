// SPDX-License-Identifier: GPL-2.0-or-later
// The `clock` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Measures how much time o2lab saves by fast-forwarding the nodes' clock while all nodes are idle. Each
/// measurement times a complete `o2lab run` process for one case.
class IdleSkipBenchmark {
 public:
  IdleSkipBenchmark(ManualLab& lab, const RunOptions& options, const StopFd& stop);

  /// Runs the case untimed, so that its VM checkpoints exist. Must be called once, before the first round.
  void warm_up();
  /// Takes one measurement of each metric. Returns a progress line with the measured times.
  std::string run_round();
  std::vector<BenchMetric> metrics() const { return {wall_to_cpu_ratio_, default_to_short_timeouts_ratio_}; }

 private:
  struct WallAndCpuSeconds {
    double wall = 0, cpu = 0;  ///< in seconds; `cpu` is the total of all processes
  };
  WallAndCpuSeconds time_idle_case(const char* clock, const char* topology);

  ManualLab& lab_;
  const RunOptions& options_;
  const StopFd& stop_;
  BenchMetric wall_to_cpu_ratio_{.name = "case_wall / case_cpu", .max_acceptable_value = 1.5};
  BenchMetric default_to_short_timeouts_ratio_{.name = "default_timeouts_auto / short_timeouts_real",
                                               .max_acceptable_value = 1.0};
};

}  // namespace o2lab
