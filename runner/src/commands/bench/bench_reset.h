// SPDX-License-Identifier: GPL-2.0-or-later
// The `reset` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Restores a cluster from a checkpoint. Throws an environment error if it had to boot instead, because that
/// would measure something else.
Cluster& restore_or_fail(ManualLab& lab, const CaseSpec& spec);

/// Measures how long three nodes need until each has written to a mounted volume, with and without a
/// checkpoint.
class BenchReset {
 public:
  explicit BenchReset(ManualLab& lab) : lab_(lab) {}

  /// Creates the checkpoints without measuring. Must be called once, before the first round.
  void warm_up();
  /// Runs one round. Returns the results as text.
  std::string run_round();
  std::vector<BenchMetric> metrics() const { return {mounted_, steady_}; }

 private:
  /// Returns the seconds until every node has written, starting from a checkpoint of the state `ready`.
  double time_from_checkpoint(Ready ready);
  double time_from_boot();

  ManualLab& lab_;
  size_t round_ = 0;
  BenchMetric mounted_{.name = "checkpoint_to_first_write / boot_and_mount", .goal = 0.10};
  BenchMetric steady_{.name = "checkpoint_of_steady_o2cb_to_first_write / boot_and_mount", .goal = 0.25};
};

}  // namespace o2lab
