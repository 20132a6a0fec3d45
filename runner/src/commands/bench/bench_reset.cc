// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_reset.h"

#include "base/error.h"

namespace o2lab {

namespace {

CaseSpec three_nodes(Ready ready) {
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

Cluster& restore_or_fail(ManualLab& lab, const CaseSpec& spec) {
  Cluster& cluster = lab.restore(spec);
  if (!lab.came_from_checkpoint())
    fail(
        ErrorKind::environment,
        "cannot time a restore, because the nodes booted instead of being restored from a VM checkpoint: the no_checkpoint event in events.jsonl gives the reason");
  return cluster;
}

double BenchReset::time_from_checkpoint(Ready ready) {
  lab_.power_off();
  const TimePoint start = Clock::now();
  Cluster& cluster = restore_or_fail(lab_, three_nodes(ready));
  if (ready != Ready::mounted) lab_.o2cb().mount_over_heartbeat(cluster.nodes());
  write_on_every_node(cluster);
  return to_seconds(Clock::now() - start);
}

double BenchReset::time_from_boot() {
  lab_.power_off();
  const TimePoint start = Clock::now();
  write_on_every_node(lab_.boot(three_nodes(Ready::mounted)));
  return to_seconds(Clock::now() - start);
}

void BenchReset::warm_up() {
  for (const Ready ready : {Ready::mounted, Ready::heartbeat}) lab_.restore(three_nodes(ready));
}

std::string BenchReset::run_round() {
  // Booting and restoring take turns to go first, so that a drift in host speed favours neither.
  const bool boot_first = round_++ % 2 == 0;
  double boot = boot_first ? time_from_boot() : 0;
  const double mounted = time_from_checkpoint(Ready::mounted);
  const double steady = time_from_checkpoint(Ready::heartbeat);
  if (!boot_first) boot = time_from_boot();
  lab_.power_off();
  mounted_.values.push_back(mounted / boot);
  steady_.values.push_back(steady / boot);
  return fmt::format(
      "first write of three nodes {:.2f} s from boot, {:.2f} s from a checkpoint with the volume mounted ({:.3f}), {:.2f} s from one with steady heartbeat only ({:.3f})",
      boot, mounted, mounted_.values.back(), steady, steady_.values.back());
}

}  // namespace o2lab
