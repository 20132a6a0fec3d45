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
double timed_run(const std::vector<std::string>& argv, const fs::path& out, Duration limit,
                 const StopFd& stop);

/// A metric that compares o2lab with another tool (the peer). The benchmark still succeeds if the peer is
/// missing or fails.
class PeerComparison {
 public:
  /// `name` is the name of the metric, and `peer` the display name of the tool. `missing` is the reason why
  /// the tool is unavailable, or empty.
  PeerComparison(std::string name, std::string peer, std::string missing, const StopFd& stop);

  /// Times o2lab with `ours` and the other tool with `theirs`; both return seconds. If `record` is set, adds
  /// the ratio of the two times to the metric. Returns a progress line with the times, or with the reason why
  /// the other tool could not be timed. An exception from `theirs` is caught, unless the user interrupted.
  std::string measure(const std::function<double()>& ours, const std::function<double()>& theirs,
                      bool record);
  const BenchMetric& metric() const { return metric_; }

 private:
  BenchMetric metric_;
  std::string peer_;
  const StopFd& stop_;
};

/// Compares the startup time of one o2lab node with two alternatives: virtme-ng running the same command, and
/// a plain Debian cloud image.
class BenchPeers {
 public:
  BenchPeers(ManualLab& lab, const RunOptions& options, PlainMachine machine, const StopFd& stop);

  /// Returns true if at least one of the other tools is available.
  bool has_any_peer() const { return vng_.metric().missing.empty() || cloud_.metric().missing.empty(); }
  /// Warms the host's caches without measuring. Must be called once, before the first round.
  void warm_up() { run_pairs(false); }
  /// Takes one measurement of each metric. Returns a progress line with the measured times.
  std::string run_round() { return run_pairs(true); }
  std::vector<BenchMetric> metrics() const { return {vng_.metric(), cloud_.metric()}; }

 private:
  std::string run_pairs(bool record);
  /// Returns the seconds that `o2lab up -- true` takes from start to exit.
  double time_o2lab_up();
  /// Returns the seconds that `vng -- true` takes from start to exit.
  double time_virtme_ng();
  /// Returns the seconds from requesting an o2lab node until its first SSH command completes.
  double time_node_boot();
  /// Returns the seconds from starting the Debian cloud image until its first SSH command completes.
  double time_cloud_boot();

  ManualLab& lab_;
  const RunOptions& options_;
  const PlainMachine machine_;
  const fs::path program_;
  const bool virtiofs_ = virtiofsd_usable();
  const StopFd& stop_;
  const VngKernel kernel_;
  PeerComparison vng_, cloud_;
};

}  // namespace o2lab
