// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_clock.h"

#include <sys/resource.h>

#include "commands/bench/bench_peers.h"

namespace o2lab {

namespace {

/// The case that the benchmark times. It spends most of its time idle, waiting for a fencing timeout.
constexpr const char* kIdleCase = "Fencing.OneOfThreeCutOffTheNetworkFences";
constexpr const char* kShortTimeoutTopology = "three-node";
constexpr const char* kDefaultTimeoutTopology = "kernel-defaults";
constexpr Duration kIdleCaseTimeout = 600s;  ///< the case takes about a minute on an unloaded host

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

BenchClock::BenchClock(ManualLab& lab, const RunOptions& options, const StopFd& stop)
    : lab_(lab), options_(options), stop_(stop) {
  if (lab.context().accel() == Accel::kvm)
    idle_.missing = defaults_.missing =
        "idle time cannot be skipped with KVM, because the nodes read the host's clock directly";
}

BenchClock::Cost BenchClock::run(const char* clock, const char* topology) {
  const double before = children_cpu_seconds();
  const double wall =
      timed_run({fs::read_symlink("/proc/self/exe"), "run", kIdleCase, "--clock", clock, "--topology",
                 topology, "--kernel", options_.flavour, "--accel", "tcg", "--results", options_.results},
                lab_.context().runtime_dir() / "case.messages", kIdleCaseTimeout, stop_);
  return {wall, children_cpu_seconds() - before};
}

void BenchClock::warm_up() {
  // Nodes left from an earlier benchmark are powered off, because they would compete for the host's CPU.
  lab_.power_off();
  if (!idle_.missing.empty()) return;
  run("auto", kShortTimeoutTopology);
  run("auto", kDefaultTimeoutTopology);
}

std::string BenchClock::run_round() {
  if (!idle_.missing.empty()) return idle_.missing;
  const Cost skipped = run("auto", kShortTimeoutTopology);
  const Cost defaults = run("auto", kDefaultTimeoutTopology);
  const Cost real = run("real", kShortTimeoutTopology);
  idle_.values.push_back(skipped.wall / skipped.cpu);
  defaults_.values.push_back(defaults.wall / real.wall);
  return fmt::format(
      "case with idle time skipped {:.2f} s, CPU {:.2f} s ({:.2f}); with the kernel's default timeouts {:.2f} s, with short timeouts in real time {:.2f} s ({:.2f})",
      skipped.wall, skipped.cpu, idle_.values.back(), defaults.wall, real.wall, defaults_.values.back());
}

}  // namespace o2lab
