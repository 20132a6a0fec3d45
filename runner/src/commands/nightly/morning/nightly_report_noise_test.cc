// SPDX-License-Identifier: GPL-2.0-or-later
// Simulates many random histories to measure how often the report names a change where there was none, and
// how often it misses a real one.
#include <gtest/gtest.h>

#include <cmath>
#include <random>

#include "commands/nightly/morning/nightly_history_for_test.h"

namespace o2lab {
namespace morning_noise_test {

struct Scenario {
  int cases = 40;
  int runs = 21;
  int repeat = 1;         ///< trials of each case per run
  double host_noise = 0;  ///< standard deviation of the logarithm of the duration of whole runs
  double case_noise = 0;  ///< the same for each case within a run
  double slower = 1;      ///< factor on the duration of Suite.Case0 tonight
  bool flakes = true;     ///< Suite.Case1 to 3 fail occasionally
  double regression = 0;  ///< failure rate of Suite.Case4 tonight
};

NightlyReport simulate_report(const Scenario& scenario, std::mt19937_64& random) {
  std::normal_distribution<double> normal;
  std::uniform_real_distribution<double> uniform;
  NightlyHistory nights;
  for (int run = 0; run < scenario.runs; ++run) {
    const bool tonight = run + 1 == scenario.runs;
    const double host = std::exp(scenario.host_noise * normal(random));
    for (int i = 0; i < scenario.cases; ++i) {
      const double slow = host * std::exp(scenario.case_noise * normal(random));
      double rate = scenario.flakes && i >= 1 && i <= 3 ? 0.1 + 0.1 * i : 0;
      if (i == 4 && tonight) rate = scenario.regression;
      for (int trial = 0; trial < scenario.repeat; ++trial) {
        // Typical durations: waiting for the next heartbeat, some work, and sometimes a busy host.
        const double beat = 2 * uniform(random);
        const double work = (8 + i) * std::exp(0.03 * normal(random));
        const double busy = uniform(random) < 0.05 ? 10 * uniform(random) : 0;
        const double late = i == 0 && tonight ? scenario.slower : 1;
        StoredCase& one =
            nights.add_result(fmt::format("Suite.Case{}", i), run, uniform(random) < rate ? 'F' : 'p',
                              (beat + work + busy) * slow * late);
        const auto ms = [](double seconds) {
          return std::chrono::milliseconds(static_cast<int>(1000 * seconds));
        };
        one.intervals = {make_interval("death to down", ms((6 + beat) * late), {}, {}),
                         make_interval("stall", ms(0.3 * std::exp(normal(random)) * slow), {}, {})};
      }
    }
  }
  return nights.build_report();
}

/// The first failure of a flaky case is indistinguishable from a new failure. Anything else is a
/// false alarm.
bool false_alarm(const NightlyReport& nightly) {
  for (const NightlyCase& c : nightly.cases)
    if (c.is_new && c.earlier_failure_rate.failed > 0) return true;
  return !nightly.duration_changes.slower.empty() || !nightly.duration_changes.faster.empty();
}

int false_alarms(const Scenario& scenario, int nights, unsigned seed) {
  std::mt19937_64 random(seed);
  int out = 0;
  for (int night = 0; night < nights; ++night) out += false_alarm(simulate_report(scenario, random)) ? 1 : 0;
  testing::Test::RecordProperty("false_alarms", out);
  return out;
}

TEST(NightlyReportNoise, NoFalseAlarms) {
  EXPECT_LE(false_alarms({}, 50, 1), 4) << "1 % for rates and 1 % for times: about 1 of 50";
}

TEST(NightlyReportNoise, NoFalseAlarmsWithRepeatedCases) {
  Scenario scenario;
  scenario.runs = 5;
  scenario.repeat = 5;
  EXPECT_LE(false_alarms(scenario, 80, 2), 5);
}

TEST(NightlyReportNoise, NoFalseAlarmsIfTheHostSpeedVaries) {
  Scenario scenario;
  scenario.runs = 5;
  scenario.repeat = 5;
  scenario.host_noise = 0.1;
  EXPECT_LE(false_alarms(scenario, 80, 3), 5);
}

TEST(NightlyReportNoise, NoFalseAlarmsWithFewCasesOnABusyHost) {
  Scenario scenario;
  scenario.cases = 8;
  scenario.runs = 5;
  scenario.repeat = 5;
  scenario.host_noise = 0.5;
  scenario.case_noise = 0.1;
  EXPECT_LE(false_alarms(scenario, 80, 5), 8)
      << "2 %: about 2 of 80, and more because a busy host slows cases unevenly";
}

TEST(NightlyReportNoise, FindsRealChanges) {
  Scenario scenario;
  scenario.runs = 5;
  scenario.repeat = 5;
  scenario.slower = 1.4;
  scenario.regression = 1;
  std::mt19937_64 random(4);
  int slower = 0, failing = 0, flaky = 0;
  constexpr int nights = 60;
  for (int night = 0; night < nights; ++night) {
    const NightlyReport nightly = simulate_report(scenario, random);
    for (const DurationChange& time : nightly.duration_changes.slower)
      slower += time.key.name == "Suite.Case0" && time.interval_name == "death to down";
    for (const NightlyCase& c : nightly.cases) {
      failing += c.key.name == "Suite.Case4" && c.status == CaseStatus::new_failure;
      flaky += c.key.name == "Suite.Case3" && c.status == CaseStatus::flaky;
    }
  }
  testing::Test::RecordProperty("slower", slower);
  testing::Test::RecordProperty("flaky", flaky);
  EXPECT_EQ(failing, nights);
  EXPECT_GE(flaky, nights * 9 / 10) << "failures in 40 % of 25 trials";
  EXPECT_GE(slower, nights * 8 / 10);
}

}  // namespace morning_noise_test
}  // namespace o2lab
