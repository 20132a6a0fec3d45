// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/retry_history.h"

#include <gtest/gtest.h>

#include <random>

#include "commands/nightly/morning/nightly_report.h"
#include "judge/bug_effects.h"

namespace o2lab::retry_history_test {

/// `outcome` is p for a pass, h for a retry because of the host, and r for a retry after a known race.
StoredCase result_of_night(size_t night, char outcome, int number = 0) {
  StoredCase out;
  out.name = std::to_string(number);
  out.run_id = out.kernel_hash = std::to_string(night);
  out.verdict = "pass";
  out.has_details = true;
  if (outcome != 'p') out.retry_reasons = {"why"};
  if (outcome == 'r') out.known_bugs["race"] = bug_effect::kRetried;
  return out;
}

/// Returns the night with which the last one is compared, or an empty string.
std::string compared_night(const std::string& outcomes, bool kernel_changes = true) {
  std::vector<StoredCase> results;
  for (const char outcome : outcomes) results.push_back(result_of_night(results.size(), outcome));
  CaseResults earlier;
  for (StoredCase& one : results) {
    if (!kernel_changes) one.kernel_hash = "same";
    earlier.push_back(&one);
  }
  earlier.pop_back();
  const std::optional<FindingStanding> standing = standing_of_retries(earlier, {&results.back()});
  return standing && standing->needs_comparison ? standing->last_good_run_id : "";
}

TEST(RetryHistory, NewRaceAndLastingRetriesNeedReruns) {
  EXPECT_EQ(compared_night("ppr"), "1");
  EXPECT_EQ(compared_night("rpppr"), "3");
  EXPECT_EQ(compared_night("pphh"), "1");
  for (const char* outcomes : {"ppp", "pph", "prpr", "rrr", "r"})
    EXPECT_EQ(compared_night(outcomes), "") << outcomes;
  EXPECT_EQ(compared_night("pprr", false), "");
}

TEST(RetryHistory, FlakyCaseIsComparedOnTonightsKernel) {
  std::vector<StoredCase> earlier;
  for (size_t night = 0; night < 6; ++night) earlier.push_back(result_of_night(night, 'p'));
  earlier[0].verdict = earlier[2].verdict = "fail";
  const NightlyCase one = classify_cases({result_of_night(6, 'r')}, earlier, {}).at(0);
  EXPECT_EQ(one.status, CaseStatus::flaky);
  EXPECT_EQ(one.linked_result.run_id, "6");
}

TEST(RetryHistory, NewRecordOrAcceleratorMakesNoRaceFrequent) {
  std::vector<StoredCase> earlier, tonight;
  for (int number = 0; number < 50; ++number) {
    earlier.push_back(result_of_night(0, 'p', number));
    tonight.push_back(result_of_night(1, 'r', number));
  }
  EXPECT_EQ(find_frequent_races(earlier, tonight).size(), 1U);
  std::vector<StoredCase> failed = earlier;
  for (StoredCase& one : failed) one.verdict = "fail";
  EXPECT_EQ(find_frequent_races(failed, tonight).size(), 0U);
  for (StoredCase& one : tonight) one.accel_and_clock.accel = "kvm";
  EXPECT_EQ(find_frequent_races(earlier, tonight).size(), 0U);
}

/// Simulates six nights of 340 cases, of which the last has the rate `tonight`. Returns how many of 20 such
/// histories report the race.
int count_reported(double usual, double tonight) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  int out = 0;
  for (int history = 0; history < 20; ++history) {
    std::vector<StoredCase> earlier, latest;
    for (size_t night = 0; night < 6; ++night)
      for (int number = 0; number < 340; ++number)
        (night < 5 ? earlier : latest)
            .push_back(result_of_night(
                night, std::bernoulli_distribution(night < 5 ? usual : tonight)(random) ? 'r' : 'p', number));
    out += find_frequent_races(earlier, latest).empty() ? 0 : 1;
  }
  testing::Test::RecordProperty("reported_" + std::to_string(usual) + "_" + std::to_string(tonight), out);
  return out;
}

TEST(RetryHistory, RaceThatIsRareInEachCaseShowsOverAllCases) {
  EXPECT_GE(count_reported(0.003, 0.05), 19);
  EXPECT_EQ(count_reported(0.05, 0.05), 0);
  EXPECT_EQ(count_reported(0.003, 0.003), 0);
}

}  // namespace o2lab::retry_history_test
