// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_scale.h"

#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/error.h"
#include "base/process/host_limits.h"
#include "commands/bench/bench_reset.h"

namespace o2lab {

namespace {

constexpr int kLargeClusterNodeCount = 16;

/// Proportional set size of a process in bytes (smaps_rollup in proc(5)).
double proportional_set_size_bytes(pid_t pid) {
  const fs::path file = fmt::format("/proc/{}/smaps_rollup", pid);
  std::istringstream in(read_file(file));
  for (std::string line; std::getline(in, line);) {
    unsigned long long kib = 0;
    if (std::sscanf(line.c_str(), "Pss: %llu kB", &kib) == 1) return static_cast<double>(kib) * 1024;
  }
  fail(ErrorKind::environment, "{}: has no Pss line", file.native());
}

CaseSpec scaling_case_spec(int nodes) {
  CaseSpec spec;
  spec.suite = "bench";
  spec.topology = "sixteen-node";
  spec.nodes = nodes;
  spec.ready = Ready::booted;
  return spec;
}

}  // namespace

void NodeScalingBenchmark::warm_up() {
  for (const int nodes : {1, kLargeClusterNodeCount}) lab_.restore(scaling_case_spec(nodes));
}

std::pair<Cluster&, double> NodeScalingBenchmark::start_and_time_nodes(int nodes, bool from_checkpoint) {
  const CaseSpec spec = scaling_case_spec(nodes);
  lab_.power_off();
  const TimePoint start = Clock::now();
  Cluster& cluster = from_checkpoint ? restore_checkpoint_or_fail(lab_, spec) : lab_.boot(spec);
  on_each(cluster.nodes(), [](Node& node) { node.sh("true"); });
  return {cluster, to_seconds(Clock::now() - start)};
}

std::string NodeScalingBenchmark::measure_time_and_memory(StartMode& mode) {
  const double one = start_and_time_nodes(1, mode.from_checkpoint).second;
  const auto [cluster, all] = start_and_time_nodes(kLargeClusterNodeCount, mode.from_checkpoint);
  double memory = 0;
  for (Node* node : cluster.nodes())
    memory += proportional_set_size_bytes(node->domain().pid()) / kLargeClusterNodeCount;
  const auto ram = static_cast<double>(cluster.topology().memory);
  lab_.power_off();
  const auto cores = static_cast<double>(usable_cpu_count());
  // The measured start time of the large cluster is divided by an ideal time. Ideally, each host core starts
  // one node after another, and each start takes as long as that of a single node.
  mode.time.values.push_back(all / (one * std::max(1.0, kLargeClusterNodeCount / cores)));
  mode.memory.values.push_back(memory / ram);
  return fmt::format(
      "{}: one node {:.2f} s, {} nodes {:.2f} s ({:.2f}), {:.0f} MiB of host memory each ({:.2f})", mode.name,
      one, kLargeClusterNodeCount, all, mode.time.values.back(), memory / (1 << 20),
      mode.memory.values.back());
}

std::string NodeScalingBenchmark::run_round() {
  const std::string restored = measure_time_and_memory(checkpoint_start_);
  return restored + "; " + measure_time_and_memory(cold_boot_start_);
}

}  // namespace o2lab
