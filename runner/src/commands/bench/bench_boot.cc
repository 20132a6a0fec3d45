// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_boot.h"

#include <algorithm>

namespace o2lab {

CaseSpec boot_only_case_spec(int nodes) {
  CaseSpec spec;
  spec.suite = "bench";
  spec.nodes = nodes;
  spec.topology = "three-node";
  spec.ready = Ready::booted;
  return spec;
}

Cluster& boot_nodes_and_time_first_command(ManualLab& lab, int nodes, double& seconds) {
  Cluster& cluster = lab.boot(boot_only_case_spec(nodes));
  on_each(cluster.nodes(), [](Node& node) { node.sh("true"); });
  const TimePoint answered = Clock::now();
  TimePoint requested = answered;
  for (const Node* node : cluster.nodes()) requested = std::min(requested, node->power_on_time());
  seconds = to_seconds(answered - requested);
  return cluster;
}

}  // namespace o2lab
