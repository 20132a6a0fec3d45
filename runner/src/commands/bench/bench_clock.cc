// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_clock.h"

#include <sys/resource.h>

#include "commands/bench/bench_peers.h"

namespace o2lab {

namespace {

/// The case that the benchmark times. It spends most of its time idle, waiting for a fencing timeout.
constexpr const char* kMostlyIdleCaseName = "Fencing.OneOfThreeCutOffTheNetworkFences";
constexpr const char* kShortTimeoutTopology = "three-node";
constexpr const char* kDefaultTimeoutTopology = "kernel-defaults";
constexpr Duration kMostlyIdleCaseTimeout = 600s;  ///< the case takes about a minute on an unloaded host

/// Returns the CPU seconds used by all terminated descendants of this process.
double children_cpu_seconds() {
  rusage used{};
  ::getrusage(RUSAGE_CHILDREN, &used);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(used.ru_utime) + seconds(used.ru_stime);
}

}  // namespace

IdleSkipBenchmark::IdleSkipBenchmark(ManualLab& lab, const RunOptions& options, const StopFd& stop)
    : lab_(lab), options_(options), stop_(stop) {
  if (lab.context().accel() == Accel::kvm)
    wall_to_cpu_ratio_.unavailable_reason = default_to_short_timeouts_ratio_.unavailable_reason =
        "measured only with --accel tcg: for KVM, run `o2lab doctor --compare`";
}

IdleSkipBenchmark::WallAndCpuSeconds IdleSkipBenchmark::time_idle_case(const char* clock,
                                                                       const char* topology) {
  const double before = children_cpu_seconds();
  const double wall = time_command_in_seconds(
      {fs::read_symlink("/proc/self/exe"), "run", kMostlyIdleCaseName, "--clock", clock, "--topology",
       topology, "--kernel", options_.flavour, "--accel", "tcg", "--results", options_.results_dir},
      lab_.context().runtime_dir() / "case.messages", kMostlyIdleCaseTimeout, stop_);
  return {wall, children_cpu_seconds() - before};
}

void IdleSkipBenchmark::warm_up() {
  // Nodes left from an earlier benchmark are powered off, because they would compete for the host's CPU.
  lab_.power_off();
  if (!wall_to_cpu_ratio_.unavailable_reason.empty()) return;
  time_idle_case("auto", kShortTimeoutTopology);
  time_idle_case("auto", kDefaultTimeoutTopology);
}

std::string IdleSkipBenchmark::run_round() {
  if (!wall_to_cpu_ratio_.unavailable_reason.empty()) return wall_to_cpu_ratio_.unavailable_reason;
  const WallAndCpuSeconds skipped = time_idle_case("auto", kShortTimeoutTopology);
  const WallAndCpuSeconds defaults = time_idle_case("auto", kDefaultTimeoutTopology);
  const WallAndCpuSeconds real = time_idle_case("real", kShortTimeoutTopology);
  wall_to_cpu_ratio_.values.push_back(skipped.wall / skipped.cpu);
  default_to_short_timeouts_ratio_.values.push_back(defaults.wall / real.wall);
  return fmt::format(
      "case with idle time skipped {:.2f} s, CPU {:.2f} s ({:.2f}); with the kernel's default timeouts {:.2f} s, with short timeouts in real time {:.2f} s ({:.2f})",
      skipped.wall, skipped.cpu, wall_to_cpu_ratio_.values.back(), defaults.wall, real.wall,
      default_to_short_timeouts_ratio_.values.back());
}

}  // namespace o2lab
