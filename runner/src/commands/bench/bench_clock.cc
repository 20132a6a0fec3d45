// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_clock.h"

#include <sys/resource.h>

#include "commands/bench/bench_peers.h"

namespace o2lab {

namespace {

/// It waits for a timeout most of the time.
constexpr const char* kCase = "Fencing.OneOfThreeCutOffTheNetworkFences";
constexpr const char* kShort = "three-node";
constexpr const char* kDefaults = "kernel-defaults";
constexpr Duration kCaseLimit = 600s;  ///< generous: takes a minute on an idle host

/// CPU seconds of all processes that have ended below this one.
double cpu_of_ended() {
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
        "nodes with KVM read the host's own counter: they have real time only";
}

BenchClock::Cost BenchClock::run(const char* clock, const char* topology) {
  const double before = cpu_of_ended();
  const double wall =
      timed_run({fs::read_symlink("/proc/self/exe"), "run", kCase, "--clock", clock, "--topology", topology,
                 "--kernel", options_.flavour, "--accel", "tcg", "--results", options_.results},
                lab_.context().runtime_dir() / "case.messages", kCaseLimit, stop_);
  return {wall, cpu_of_ended() - before};
}

void BenchClock::warm_up() {
  // A running node would use part of the host.
  lab_.power_off();
  if (!idle_.missing.empty()) return;
  run("auto", kShort);
  run("auto", kDefaults);
}

std::string BenchClock::round() {
  if (!idle_.missing.empty()) return idle_.missing;
  const Cost skipped = run("auto", kShort);
  const Cost defaults = run("auto", kDefaults);
  const Cost real = run("real", kShort);
  idle_.values.push_back(skipped.wall / skipped.cpu);
  defaults_.values.push_back(defaults.wall / real.wall);
  return fmt::format(
      "a case without idle time {:.2f} s, CPU {:.2f} s ({:.2f}); with the kernel's default timeouts {:.2f} s, with short ones in real time {:.2f} s ({:.2f})",
      skipped.wall, skipped.cpu, idle_.values.back(), defaults.wall, real.wall, defaults_.values.back());
}

}  // namespace o2lab
