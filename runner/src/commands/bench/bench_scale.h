// SPDX-License-Identifier: GPL-2.0-or-later
// The `scale` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Measures the start time of a 16-node cluster relative to a single node, and the host memory used per node.
/// Both are measured for a cold boot and for a restore from a VM checkpoint.
class NodeScalingBenchmark {
 public:
  explicit NodeScalingBenchmark(ManualLab& lab) : lab_(lab) {}

  /// Creates the VM checkpoints that the rounds restore. Must be called once, before the first round.
  void warm_up();
  /// Takes one measurement of each metric. Returns a progress line with the measured values.
  std::string run_round();
  std::vector<BenchMetric> metrics() const {
    return {checkpoint_start_.time, checkpoint_start_.memory, cold_boot_start_.time, cold_boot_start_.memory};
  }

 private:
  struct StartMode {
    const char* name;
    bool from_checkpoint;
    /// The start time of 16 nodes divided by the time that the host's cores would need to start them one
    /// after another. The ratio is below 1 if starting nodes often wait instead of using the CPU.
    BenchMetric time;
    BenchMetric memory;
  };
  /// Starts `nodes` nodes. Returns the cluster, and the seconds until an SSH command completed on every node.
  std::pair<Cluster&, double> start_and_time_nodes(int nodes, bool from_checkpoint);
  std::string measure_time_and_memory(StartMode& mode);

  ManualLab& lab_;
  StartMode checkpoint_start_{"from a checkpoint",
                              true,
                              {"16_nodes_restored / (16 x one_node_restored / cores)", 1.15},
                              {"pss_of_a_restored_node / its_ram, of 16", 0.35}};
  StartMode cold_boot_start_{"from boot",
                             false,
                             {"16_nodes_booted / (16 x one_node_booted / cores)", 1.15},
                             {"pss_of_a_booted_node / its_ram, of 16", 0.35}};
};

}  // namespace o2lab
