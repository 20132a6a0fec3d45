// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_boot.h"

#include <algorithm>

namespace o2lab {

CaseSpec booted_spec(int nodes) {
  CaseSpec spec;
  spec.suite = "bench";
  spec.nodes = nodes;
  spec.topology = "three-node";
  spec.ready = Ready::booted;
  return spec;
}

Cluster& boot_until_answered(ManualLab& lab, int nodes, double& seconds) {
  Cluster& cluster = lab.boot(booted_spec(nodes));
  on_each(cluster.nodes(), [](Node& node) { node.sh("true"); });
  const TimePoint answered = Clock::now();
  TimePoint requested = answered;
  for (const Node* node : cluster.nodes()) requested = std::min(requested, node->asked_at());
  seconds = to_seconds(answered - requested);
  return cluster;
}

}  // namespace o2lab
