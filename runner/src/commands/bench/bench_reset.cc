// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_reset.h"

#include "base/error.h"

namespace o2lab {

namespace {

CaseSpec three_node_case_spec(Ready ready) {
  CaseSpec spec;
  spec.suite = "bench";
  spec.topology = "three-node";
  spec.ready = ready;
  return spec;
}

void write_on_every_node(Cluster& cluster) {
  on_each(cluster.nodes(),
          [](Node& node) { node.sh(fmt::format("echo first > /mnt/{0} && sync -d /mnt/{0}", node.name())); });
}

}  // namespace

Cluster& restore_checkpoint_or_fail(ManualLab& lab, const CaseSpec& spec) {
  Cluster& cluster = lab.restore(spec);
  if (!lab.came_from_checkpoint())
    fail(
        ErrorKind::environment,
        "cannot time a restore, because the nodes booted instead of being restored from a VM checkpoint: the no_checkpoint event in events.jsonl gives the reason");
  return cluster;
}

double CheckpointRestoreBenchmark::time_first_write_from_checkpoint(Ready ready) {
  lab_.power_off();
  const TimePoint start = Clock::now();
  Cluster& cluster = restore_checkpoint_or_fail(lab_, three_node_case_spec(ready));
  if (ready != Ready::mounted) lab_.o2cb().mount_with_running_heartbeat(cluster.nodes());
  write_on_every_node(cluster);
  return to_seconds(Clock::now() - start);
}

double CheckpointRestoreBenchmark::time_first_write_from_boot() {
  lab_.power_off();
  const TimePoint start = Clock::now();
  write_on_every_node(lab_.boot(three_node_case_spec(Ready::mounted)));
  return to_seconds(Clock::now() - start);
}

void CheckpointRestoreBenchmark::warm_up() {
  for (const Ready ready : {Ready::mounted, Ready::heartbeat}) lab_.restore(three_node_case_spec(ready));
}

std::string CheckpointRestoreBenchmark::run_round() {
  // Booting and restoring take turns to go first, so that a drift in host speed favours neither.
  const bool boot_first = round_index_++ % 2 == 0;
  double boot = boot_first ? time_first_write_from_boot() : 0;
  const double mounted = time_first_write_from_checkpoint(Ready::mounted);
  const double steady = time_first_write_from_checkpoint(Ready::heartbeat);
  if (!boot_first) boot = time_first_write_from_boot();
  lab_.power_off();
  mounted_checkpoint_ratio_.values.push_back(mounted / boot);
  heartbeat_checkpoint_ratio_.values.push_back(steady / boot);
  return fmt::format(
      "first write of three nodes {:.2f} s from boot, {:.2f} s from a checkpoint with the volume mounted ({:.3f}), {:.2f} s from one with steady heartbeat only ({:.3f})",
      boot, mounted, mounted_checkpoint_ratio_.values.back(), steady,
      heartbeat_checkpoint_ratio_.values.back());
}

}  // namespace o2lab
