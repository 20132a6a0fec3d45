// SPDX-License-Identifier: GPL-2.0-or-later
// The `scale` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "commands/bench/bench_table.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Compares sixteen nodes with one, from a checkpoint and from boot: time until they are up, and host memory.
class BenchScale {
 public:
  explicit BenchScale(ManualLab& lab) : lab_(lab) {}

  /// Creates the checkpoints without measuring. Must be called once, before the first round.
  void warm_up();
  /// Runs one round. Returns the results as text.
  std::string run_round();
  std::vector<BenchMetric> metrics() const {
    return {restored_.time, restored_.memory, booted_.time, booted_.memory};
  }

 private:
  struct StartMode {
    const char* name;
    bool from_checkpoint;
    /// This ratio is 1 if each core starts one node after another, and below 1 if nodes spend time waiting.
    BenchMetric time;
    BenchMetric memory;
  };
  /// Starts nodes and returns them with the seconds until all of them answered.
  std::pair<Cluster&, double> start_nodes(int nodes, bool from_checkpoint);
  std::string measure(StartMode& mode);

  ManualLab& lab_;
  StartMode restored_{"from a checkpoint",
                      true,
                      {"16_nodes_restored / (16 x one_node_restored / cores)", 1.15},
                      {"pss_of_a_restored_node / its_ram, of 16", 0.35}};
  StartMode booted_{"from boot",
                    false,
                    {"16_nodes_booted / (16 x one_node_booted / cores)", 1.15},
                    {"pss_of_a_booted_node / its_ram, of 16", 0.35}};
};

}  // namespace o2lab
