// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_recorders.h"

#include <algorithm>
#include <optional>

#include "base/error.h"
#include "base/process/cpu_time.h"
#include "workload/workload.h"

namespace o2lab {

namespace {

constexpr int kKilledNodeNumber = 2;
constexpr int kSurvivingNodeNumber = 1;

CaseSpec two_node_o2cb_case_spec() {
  CaseSpec spec;
  spec.suite = "bench";
  spec.topology = "two-node";
  spec.nodes = 2;
  spec.ready = Ready::o2cb;
  return spec;
}

/// Returns the sequence number in the node's block of the on-disk heartbeat region, or 0 if it has no block.
uint64_t last_heartbeat_sequence(Cluster& cluster, const HeartbeatRegion& region, int node) {
  for (const HeartbeatBlock& block :
       decode_heartbeat(cluster.disk().read(region.start_byte, region.bytes()), region.block_bytes))
    if (block.slot == node) return block.sequence;
  return 0;
}

}  // namespace

double RecordingOverheadBenchmark::kill_node_and_time_recovery(Cluster& cluster) {
  // The waits below use a separate WaitHub. The lab's own WaitHub would treat the deliberate kill as an
  // unexpected node death and abort them.
  WaitHub hub;
  const WaitHub::Guard guard = hub.add_interrupt([this]() -> std::optional<Error> {
    if (stop_.raised()) return Error(ErrorKind::infra, "interrupted");
    return std::nullopt;
  });
  Node& victim = cluster.node(kKilledNodeNumber);
  Node& survivor = cluster.node(kSurvivingNodeNumber);
  FileLock held(victim, hub, "/mnt/lock");
  held.wait_granted(60s);
  FileLock wanted(survivor, hub, "/mnt/lock");
  Appender writer(victim, hub, "/mnt/log", 20ms);
  writer.wait_for(20, 60s);
  // The node is killed right after one of its disk heartbeats. The survivor's timeout starts at the last
  // heartbeat, so this makes the recovery times comparable.
  const HeartbeatRegion region = lab_.o2cb().heartbeat_region(survivor);
  const uint64_t before = last_heartbeat_sequence(cluster, region, kKilledNodeNumber);
  hub.wait(
      "a heartbeat of the node that will be killed", Deadline::in(30s),
      [&] {
        return PredicateResult{last_heartbeat_sequence(cluster, region, kKilledNodeNumber) != before, "none"};
      },
      5ms);
  const TimePoint killed = Clock::now();
  victim.power_off();
  const Duration limit = cluster.topology().dead_latest() + 60s;
  wanted.wait_granted(limit);
  Appender resumed(survivor, hub, "/mnt/log-after", 20ms);
  resumed.wait_for(1, limit);
  const double seconds = to_seconds(resumed.first_ack() - killed);
  resumed.stop();
  return seconds;
}

RecordingOverheadBenchmark::PhaseTimes RecordingOverheadBenchmark::time_mount_and_recovery(bool record) {
  Cluster& cluster = lab_.boot(two_node_o2cb_case_spec(), record);
  const auto own = own_cpu_time();
  const auto paths = cluster.disk_paths_cpu_time();
  const auto qemu = cluster.cpu_time();
  const TimePoint begun = Clock::now();
  lab_.o2cb().start_heartbeat_everywhere(cluster.nodes());
  const TimePoint beats = Clock::now();
  lab_.o2cb().mount_with_running_heartbeat(cluster.nodes());
  PhaseTimes out;
  out.heartbeat_seconds = to_seconds(beats - begun);
  out.mount_seconds = to_seconds(Clock::now() - beats);
  out.recovery_seconds = kill_node_and_time_recovery(cluster);
  out.runner_cpu_seconds = to_seconds(own_cpu_time() - own);
  out.nbdkit_cpu_seconds = to_seconds(cluster.disk_paths_cpu_time() - paths);
  out.qemu_cpu_seconds = to_seconds(cluster.cpu_time() - qemu);
  return out;
}

std::string RecordingOverheadBenchmark::run_round() {
  // The runs with and without recording take turns to go first, so that a drift in host speed favours
  // neither.
  const bool with_first = runs_with_recording_.size() % 2 == 0;
  for (const bool record : {with_first, !with_first}) {
    PhaseTimes done = time_mount_and_recovery(record);
    (record ? runs_with_recording_ : runs_without_recording_).push_back(done);
  }
  const PhaseTimes& with = runs_with_recording_.back();
  const PhaseTimes& without = runs_without_recording_.back();
  const double ratio = with.total_seconds() / without.total_seconds();
  time_overhead_.values.push_back(ratio);
  cpu_overhead_.values.push_back((with.runner_cpu_seconds + with.nbdkit_cpu_seconds -
                                  without.runner_cpu_seconds - without.nbdkit_cpu_seconds) /
                                 with.qemu_cpu_seconds);
  return fmt::format(
      "heartbeat {:.2f} s with switch and recorders, {:.2f} s without; mount {:.2f} s and {:.2f} s; recovery {:.2f} s and {:.2f} s ({:.3f}); CPU of runner {:.2f} s and {:.2f} s, of nbdkit {:.2f} s and {:.2f} s",
      with.heartbeat_seconds, without.heartbeat_seconds, with.mount_seconds, without.mount_seconds,
      with.recovery_seconds, without.recovery_seconds, ratio, with.runner_cpu_seconds,
      without.runner_cpu_seconds, with.nbdkit_cpu_seconds, without.nbdkit_cpu_seconds);
}

std::string RecordingOverheadBenchmark::format_median_times() const {
  if (runs_with_recording_.empty()) return "";
  const auto median_of = [](const std::vector<PhaseTimes>& runs, double PhaseTimes::*field) {
    std::vector<double> values;
    for (const PhaseTimes& one : runs) values.push_back(one.*field);
    return median(values);
  };
  std::string out = "two nodes from mount to recovery, median s with switch and recorders (without)\n";
  for (const auto& [name, field] : {std::pair{"heartbeat everywhere", &PhaseTimes::heartbeat_seconds},
                                    std::pair{"mount everywhere", &PhaseTimes::mount_seconds},
                                    std::pair{"kill to a survivor's write", &PhaseTimes::recovery_seconds},
                                    std::pair{"CPU of the runner", &PhaseTimes::runner_cpu_seconds},
                                    std::pair{"CPU of nbdkit", &PhaseTimes::nbdkit_cpu_seconds},
                                    std::pair{"CPU of QEMU", &PhaseTimes::qemu_cpu_seconds}})
    out += fmt::format("  {:<34} {:>6.3f} ({:.3f})\n", name, median_of(runs_with_recording_, field),
                       median_of(runs_without_recording_, field));
  return out;
}

}  // namespace o2lab
