// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Measures what a clock that leaves idle time out saves: a case as people run it, whole processes.
class BenchClock {
 public:
  BenchClock(ManualLab& lab, const RunOptions& options, const StopFd& stop);

  /// Makes the checkpoints, without measuring. Call it once, first.
  void warm_up();
  /// Runs one round. Returns the results as text.
  std::string round();
  std::vector<BenchFigure> figures() const { return {idle_, defaults_}; }

 private:
  struct Cost {
    double wall = 0, cpu = 0;  ///< seconds; `cpu`: of all processes
  };
  Cost run(const char* clock, const char* topology);

  ManualLab& lab_;
  const RunOptions& options_;
  const StopFd& stop_;
  BenchFigure idle_{.name = "case_wall / case_cpu", .goal = 1.5};
  BenchFigure defaults_{.name = "default_timeouts_auto / short_timeouts_real", .goal = 1.0};
};

}  // namespace o2lab
