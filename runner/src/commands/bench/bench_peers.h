// SPDX-License-Identifier: GPL-2.0-or-later
// The `peers` benchmark of `o2lab bench`, which compares o2lab's boot time with that of other tools.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "commands/bench/bench_table.h"
#include "commands/bench/peer_vng.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Runs a program and returns its duration in seconds. The program's output is appended to the file `out`.
/// Throws ErrorKind::infra with the last output line if the program fails or exceeds `limit`. Also throws if
/// `stop` is triggered. On a timeout or stop, the program's process group is terminated.
double time_command_in_seconds(const std::vector<std::string>& argv, const fs::path& out, Duration limit,
                               const StopFd& stop);

/// A metric that compares o2lab with another tool (the peer). The benchmark still succeeds if the peer is
/// missing or fails.
class OtherToolComparison {
 public:
  /// `name` is the name of the metric, and `peer` the display name of the tool. `missing` is the reason why
  /// the tool is unavailable, or empty.
  OtherToolComparison(std::string name, std::string peer, std::string missing, const StopFd& stop);

  /// Times o2lab with `ours` and the other tool with `theirs`; both return seconds. If `record` is set, adds
  /// the ratio of the two times to the metric. Returns a progress line with the times, or with the reason why
  /// the other tool could not be timed. An exception from `theirs` is caught, unless the user interrupted.
  std::string measure(const std::function<double()>& ours, const std::function<double()>& theirs,
                      bool record);
  const BenchMetric& metric() const { return metric_; }

 private:
  BenchMetric metric_;
  std::string other_tool_name_;
  const StopFd& stop_;
};

/// Compares the startup time of one o2lab node with two alternatives: virtme-ng running the same command, and
/// a plain Debian cloud image.
class OtherToolsBenchmark {
 public:
  OtherToolsBenchmark(ManualLab& lab, const RunOptions& options, QemuMachineConfig machine,
                      const StopFd& stop);

  /// Returns true if at least one of the other tools is available.
  bool is_any_other_tool_available() const {
    return virtme_ng_comparison_.metric().unavailable_reason.empty() ||
           cloud_image_comparison_.metric().unavailable_reason.empty();
  }
  /// Warms the host's caches without measuring. Must be called once, before the first round.
  void warm_up() { run_comparisons(false); }
  /// Takes one measurement of each metric. Returns a progress line with the measured times.
  std::string run_round() { return run_comparisons(true); }
  std::vector<BenchMetric> metrics() const {
    return {virtme_ng_comparison_.metric(), cloud_image_comparison_.metric()};
  }

 private:
  std::string run_comparisons(bool record);
  /// Returns the seconds that `o2lab up -- true` takes from start to exit.
  double time_o2lab_up();
  /// Returns the seconds that `vng -- true` takes from start to exit.
  double time_virtme_ng();
  /// Returns the seconds from requesting an o2lab node until its first SSH command completes.
  double time_node_boot();
  /// Returns the seconds from starting the Debian cloud image until its first SSH command completes.
  double time_cloud_image_boot();

  ManualLab& lab_;
  const RunOptions& options_;
  const QemuMachineConfig machine_;
  const fs::path virtme_ng_path_;
  const bool use_virtiofs_ = virtiofsd_usable();
  const StopFd& stop_;
  const VirtmeNgKernel kernel_;
  OtherToolComparison virtme_ng_comparison_, cloud_image_comparison_;
};

}  // namespace o2lab
