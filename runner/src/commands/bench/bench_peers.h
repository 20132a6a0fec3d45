// SPDX-License-Identifier: GPL-2.0-or-later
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

/// Runs a program and returns its duration in seconds. Its output is appended to `out`. Throws an infra error
/// with the last line if it fails, does not end within `limit`, or `stop` is raised; in the latter cases,
/// ends its process group.
double timed_run(const std::vector<std::string>& argv, const fs::path& out, Duration limit,
                 const StopFd& stop);

/// A figure that compares o2lab with another program (the peer). If the peer is missing or fails, the bench
/// still succeeds.
class PeerFigure {
 public:
  /// `name`: as in BenchFigure; `peer`: name for people; `missing`: why the peer is not available, otherwise
  /// empty.
  PeerFigure(std::string name, std::string peer, std::string missing, const StopFd& stop);

  /// Measures both in turn; the functions return seconds. `record`: add the ratio to the figure. Returns the
  /// results as text, or why there are none. Errors of `ours` and interruptions are thrown.
  std::string measure(const std::function<double()>& ours, const std::function<double()>& theirs,
                      bool record);
  const BenchFigure& figure() const { return figure_; }

 private:
  BenchFigure figure_;
  std::string peer_;
  const StopFd& stop_;
};

/// Compares one node with other programs: virtme-ng running the same command, and a plain Debian cloud image.
class BenchPeers {
 public:
  /// `options`: options of the lab.
  BenchPeers(ManualLab& lab, const RunOptions& options, PlainMachine machine, const StopFd& stop);

  /// True if at least one of them is available.
  bool any() const { return vng_.figure().missing.empty() || cloud_.figure().missing.empty(); }
  /// Fills the caches of the host, without measuring. Call it once, first.
  void warm_up() { run_pairs(false); }
  /// Runs one round. Returns the results as text.
  std::string round() { return run_pairs(true); }
  std::vector<BenchFigure> figures() const { return {vng_.figure(), cloud_.figure()}; }

 private:
  std::string run_pairs(bool record);
  /// Seconds from starting the command to its exit.
  double up_command();
  double virtme_ng();
  /// Seconds from requesting the node to its first answer over SSH.
  double node_to_ssh();
  double cloud_to_ssh();

  ManualLab& lab_;
  const RunOptions& options_;
  const PlainMachine machine_;
  const fs::path program_;  ///< program of virtme-ng
  const bool virtiofs_ = virtiofsd_usable();
  const StopFd& stop_;
  const VngKernel kernel_;
  PeerFigure vng_, cloud_;
};

}  // namespace o2lab
