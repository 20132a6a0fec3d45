// SPDX-License-Identifier: GPL-2.0-or-later
// Measures the cost of the operations of a case; see lab/docs/suites.md.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "caseapi/lab.h"
#include "caseapi/timed_shell.h"

namespace o2lab {

/// Runs one operation at a time. If the nodes ran freely, the scheduler of the host would decide how often a
/// lock changes hands, and the counts per operation would depend on the load of the host.
class CostMeter {
 public:
  /// Remounts the first volume with write barriers and with `mount_options`, and starts a shell on each node.
  explicit CostMeter(Lab& lab, const std::string& mount_options = "");

  /// Runs a command in the TimedShell of a node. During measure(), each call is one operation.
  void run(int node, const std::string& command);
  /// Calls `round` with the numbers from 0 up, on a disk with a fixed latency, and stores the metrics of
  /// judge/cost_metrics.h in the result of the case. A few rounds warm up the caches and locks, and `rounds`
  /// further ones are measured. The counts include a final sync, so that deferred writes are not missed.
  void measure(int rounds, const std::function<void(int round)>& round);

 private:
  void sync_all_nodes();
  void record_disk_counts(TimePoint from);
  void record_timings();

  Lab& lab_;
  std::map<int, std::unique_ptr<TimedShell>> shells_;  ///< by node number
  std::vector<Duration> operation_times_;
};

}  // namespace o2lab
