// SPDX-License-Identifier: GPL-2.0-or-later
// Simulates `--jobs auto` on large hosts, with the real scheduler and the times of cases/times.tsv.
#include <gtest/gtest.h>

#include <algorithm>

#include "base/files/paths.h"
#include "base/text/strings.h"
#include "run/admission.h"
#include "run/case_times.h"
#include "run/rounds.h"

namespace o2lab::scheduling_simulation_test {

/// A host on which each running case uses one CPU, or an equal part of the CPUs if there are more cases.
class SimulatedHost {
 public:
  /// Each recorded case is run `copies` times.
  SimulatedHost(int cpus, int copies, const CaseTimesByName& recorded = read_case_times(repository_root()))
      : cpus_(cpus) {
    for (const auto& [name, times] : recorded)
      for (int copy = 0; copy < copies; ++copy) {
        RegisteredCase& one = cases_.emplace_back();
        one.spec.name = fmt::format("{}.{}", name, copy);
        one.spec.nodes = times.nodes;
        seconds_.push_back(times.seconds_with_tcg());
      }
  }

  size_t case_count() const { return cases_.size(); }

  double lower_bound() const {
    double total = 0;
    for (const double seconds : seconds_) total += seconds;
    return std::max(total / cpus_, *std::ranges::max_element(seconds_));
  }

  /// Returns the seconds until the last case has ended.
  double run() const {
    const Admission admission(
        host_capacity(cpus_, static_cast<uint64_t>(cpus_) * kMemoryPerCpu), [](const RegisteredCase& one) {
          const Topology topology;
          return HostResources{static_cast<uint64_t>(one.spec.nodes) * 2 * topology.memory,
                               one.spec.nodes * topology.vcpus};
        });
    const int workers = automatic_worker_count(cpus_, Accel::tcg);
    Rounds::Cases all;
    for (const RegisteredCase& one : cases_) all.push_back(&one);
    Rounds rounds(all, {.workers = workers,
                        .expected_duration =
                            [this](const RegisteredCase& one) {
                              return std::chrono::duration_cast<Duration>(
                                  std::chrono::duration<double>(seconds_of(one)));
                            },
                        .fits = std::bind_front(&Admission::fits, admission)});
    // All running cases advance at the same rate, so each ends at a known value of `progress`.
    std::multimap<double, const RegisteredCase*> running;
    double now = 0, progress = 0;
    for (size_t ended = 0; ended < cases_.size(); ++ended) {
      while (std::ssize(running) < workers) {
        const std::optional<Rounds::Slot> slot = rounds.next();
        if (!slot) break;
        running.emplace(progress + seconds_of(*slot->one), slot->one);
      }
      if (running.empty()) fail(ErrorKind::check, "the scheduler has lost a case");
      const auto [end, one] = *running.begin();
      now += (end - progress) * std::max(1.0, static_cast<double>(running.size()) / cpus_);
      progress = end;
      running.erase(running.begin());
      rounds.on_end(one->full_name(), 0, 1s);
    }
    return now;
  }

 private:
  static constexpr uint64_t kMemoryPerCpu = 4ULL << 30;
  double seconds_of(const RegisteredCase& one) const {
    return seconds_[static_cast<size_t>(&one - cases_.data())];
  }

  int cpus_;
  std::vector<RegisteredCase> cases_;
  std::vector<double> seconds_;
};

TEST(SchedulingSimulation, EndsWithin15PercentOfTheLowerBound) {
  const auto recorded = static_cast<int>(read_case_times(repository_root()).size());
  ASSERT_GT(recorded, 0);
  // These are about the sizes of `make lab-test` and of a nightly run on one kernel.
  for (const int wanted_cases : {120, 480})
    for (const int cpus : {8, 32, 128}) {
      const SimulatedHost host(cpus, std::max(1, (wanted_cases + recorded / 2) / recorded));
      const double seconds = host.run(), bound = host.lower_bound();
      fmt::print("{:3} cases on {:3} CPUs: {:4.0f} s, lower bound {:4.0f} s, {:+.1f} %\n", host.case_count(),
                 cpus, seconds, bound, (seconds / bound - 1) * 100);
      EXPECT_LE(seconds, bound * 1.15);
      EXPECT_GE(seconds, bound * 0.999);
    }
}

TEST(SchedulingSimulation, TheTwoLongestDefaultCasesDoNotSetTheTimeOn32Cpus) {
  const std::string selection = read_file(repository_root() / "cases/selection/lab-test.tsv");
  CaseTimesByName cases = read_case_times(repository_root());
  std::erase_if(cases,
                [&](const auto& one) { return !contains(selection, "\n" + one.first + "\tlab-test\t"); });
  ASSERT_GT(cases.size(), 32U);
  const double with_all = SimulatedHost(32, 1, cases).run();
  for (int i = 0; i < 2; ++i)
    cases.erase(
        std::ranges::max_element(cases, {}, [](const auto& one) { return one.second.seconds_with_tcg(); }));
  const double without_longest = SimulatedHost(32, 1, cases).run();
  fmt::print("lab-test on 32 CPUs: {:.1f} s, without its two longest cases {:.1f} s\n", with_all,
             without_longest);
  EXPECT_LE(with_all, without_longest * 1.25) << "split or shorten the longest cases";
}

}  // namespace o2lab::scheduling_simulation_test
