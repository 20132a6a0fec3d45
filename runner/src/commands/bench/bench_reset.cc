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

void write_first(Cluster& cluster) {
  on_each(cluster.nodes(),
          [](Node& node) { node.sh(fmt::format("echo first > /mnt/{0} && sync -d /mnt/{0}", node.name())); });
}

}  // namespace

Cluster& restore_or_fail(ManualLab& lab, const CaseSpec& spec) {
  Cluster& cluster = lab.restore(spec);
  if (!lab.came_from_checkpoint())
    fail(ErrorKind::environment, "no checkpoint could be used: see events.jsonl, no_checkpoint");
  return cluster;
}

double BenchReset::from_checkpoint(Ready ready) {
  lab_.power_off();
  const TimePoint begun = Clock::now();
  Cluster& cluster = restore_or_fail(lab_, three_nodes(ready));
  if (ready != Ready::mounted) lab_.o2cb().mount_over_heartbeat(cluster.nodes());
  write_first(cluster);
  return to_seconds(Clock::now() - begun);
}

double BenchReset::from_boot() {
  lab_.power_off();
  const TimePoint begun = Clock::now();
  write_first(lab_.boot(three_nodes(Ready::mounted)));
  return to_seconds(Clock::now() - begun);
}

void BenchReset::warm_up() {
  for (const Ready ready : {Ready::mounted, Ready::heartbeat}) lab_.restore(three_nodes(ready));
}

std::string BenchReset::round() {
  // Alternate the order, so that a drift of the host favours neither.
  const bool boot_first = round_++ % 2 == 0;
  double boot = boot_first ? from_boot() : 0;
  const double mounted = from_checkpoint(Ready::mounted);
  const double steady = from_checkpoint(Ready::heartbeat);
  if (!boot_first) boot = from_boot();
  lab_.power_off();
  mounted_.values.push_back(mounted / boot);
  steady_.values.push_back(steady / boot);
  return fmt::format(
      "first write of three nodes {:.2f} s from boot, {:.2f} s from a checkpoint with the volume mounted ({:.3f}), {:.2f} s from one with steady heartbeat only ({:.3f})",
      boot, mounted, mounted_.values.back(), steady, steady_.values.back());
}

}  // namespace o2lab
