// SPDX-License-Identifier: GPL-2.0-or-later
// The `reset` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Restores a cluster from a VM checkpoint. Throws ErrorKind::environment if no checkpoint was usable and the
/// nodes booted instead, because the benchmark would then time a boot.
Cluster& restore_checkpoint_or_fail(ManualLab& lab, const CaseSpec& spec);

/// Measures the time until each of three nodes has written to a mounted volume, once after a cold boot and
/// once after restoring the nodes from a VM checkpoint.
class CheckpointRestoreBenchmark {
 public:
  explicit CheckpointRestoreBenchmark(ManualLab& lab) : lab_(lab) {}

  /// Creates the VM checkpoints that the rounds restore. Must be called once, before the first round.
  void warm_up();
  /// Takes one measurement of each metric. Returns a progress line with the measured times.
  std::string run_round();
  std::vector<BenchMetric> metrics() const {
    return {mounted_checkpoint_ratio_, heartbeat_checkpoint_ratio_};
  }

 private:
  /// Restores the nodes from a checkpoint taken at the setup stage `ready`, and mounts the volume if needed.
  /// Returns the seconds until every node has written to the volume.
  double time_first_write_from_checkpoint(Ready ready);
  double time_first_write_from_boot();

  ManualLab& lab_;
  size_t round_index_ = 0;
  BenchMetric mounted_checkpoint_ratio_{.name = "checkpoint_to_first_write / boot_and_mount",
                                        .max_acceptable_value = 0.10};
  BenchMetric heartbeat_checkpoint_ratio_{.name = "checkpoint_of_steady_o2cb_to_first_write / boot_and_mount",
                                          .max_acceptable_value = 0.25};
};

}  // namespace o2lab
