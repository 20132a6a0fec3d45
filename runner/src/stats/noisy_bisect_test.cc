// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/noisy_bisect.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

#include "base/error.h"

namespace o2lab {
namespace place_search_test {

using Found = NoisyBisect::Found;
using Random = std::mt19937_64;

struct SimulatedSteps {
  size_t place = 1;  ///< first step that fails
  double rate = 1;
  double background = 0;
  std::set<size_t> broken;
};

struct SearchResult {
  NoisyBisect::Answer answer;
  int trials = 0;
  std::set<size_t> tried;
};

SearchResult search(const NoisyBisect::Options& options, const SimulatedSteps& line, Random& random) {
  NoisyBisect search(options);
  SearchResult out;
  while (const auto step = search.next_step_to_test()) {
    out.tried.insert(*step);
    if (line.broken.count(*step) > 0) {
      search.mark_untestable(*step);
      continue;
    }
    ++out.trials;
    const double rate = *step >= line.place ? line.rate : line.background;
    search.add_trial(*step, std::generate_canonical<double, 53>(random) < rate);
  }
  out.answer = search.final_result();
  return out;
}

TEST(NoisyBisect, FindsTheCulpritAtEveryPositionIfTheFailureIsReliable) {
  Random random(1);
  for (size_t place = 1; place <= 20; ++place) {
    const SearchResult ran = search({.last = 20}, {.place = place, .broken = {}}, random);
    EXPECT_EQ(ran.answer.found, Found::culprit);
    EXPECT_EQ(ran.answer.last_good, place - 1);
    EXPECT_EQ(ran.answer.first_bad, place);
    EXPECT_LE(ran.tried.size(), 9u) << "it tests both ends and halves the rest";
  }
}

/// Returns the fraction of wrong results for random numbers of steps and culprit positions.
double wrong(double confidence, double rate, double background, int runs) {
  Random random(3);
  int out = 0;
  for (int run = 0; run < runs; ++run) {
    const size_t last = 1 + random() % 16;
    const size_t place = 1 + random() % last;
    const SearchResult ran =
        search({.last = last, .confidence = confidence, .background_rate = background, .max_passes = 300},
               {place, rate, background, {}}, random);
    out += ran.answer.found == Found::culprit && ran.answer.first_bad == place &&
                   ran.answer.last_good + 1 == place
               ? 0
               : 1;
  }
  return static_cast<double>(out) / runs;
}

TEST(NoisyBisect, ErrorRateMatchesTheConfidence) {
  for (const double rate : {0.05, 0.1, 0.2, 0.5, 1.0}) {
    EXPECT_LE(wrong(0.9, rate, 0, 400), 0.1) << rate;
    EXPECT_LE(wrong(0.99, rate, 0, 400), 0.0125) << rate << ": 1 %, plus the statistical error of 400 runs";
  }
  EXPECT_GT(wrong(0.55, 0.2, 0, 200), 0.02) << "with low confidence, the test must find errors";
}

TEST(NoisyBisect, ToleratesBackgroundFailures) {
  EXPECT_LE(wrong(0.9, 0.6, 0.05, 200), 0.1);
  // Without a background rate, the search mistakes the first failure for the culprit.
  Random random(5);
  int misled = 0;
  for (int run = 0; run < 50; ++run)
    misled += search({.last = 16}, {12, 0.6, 0.2, {}}, random).answer.first_bad == 12 ? 0 : 1;
  EXPECT_GT(misled, 25);
}

TEST(NoisyBisect, AvoidsUntestableSteps) {
  Random random(7);
  const SearchResult inside = search({.last = 12}, {.place = 6, .broken = {5, 6, 7}}, random);
  EXPECT_EQ(inside.answer.found, Found::culprit);
  EXPECT_EQ(inside.answer.last_good, 4u);
  EXPECT_EQ(inside.answer.first_bad, 8u);
  const SearchResult beside = search({.last = 12}, {.place = 9, .rate = 0.5, .broken = {5, 6, 7}}, random);
  EXPECT_EQ(beside.answer.last_good, 8u);
  EXPECT_EQ(beside.answer.first_bad, 9u);
}

TEST(NoisyBisect, DetectsAFailingFirstStepOrPassingLastStep) {
  Random random(9);
  EXPECT_EQ(search({.last = 8}, {.place = 0, .broken = {}}, random).answer.found, Found::fails_everywhere);
  const SearchResult never = search({.last = 8, .max_passes = 40}, {.place = 9, .broken = {}}, random);
  EXPECT_EQ(never.answer.found, Found::never_fails);
  EXPECT_EQ(never.trials, 40);
  EXPECT_EQ(search({.last = 8}, {.place = 3, .broken = {8}}, random).answer.found, Found::untestable);
  // Step 0 cannot be tested and step 1 fails, so the culprit may be either.
  const SearchResult low = search({.last = 8}, {.place = 1, .broken = {0}}, random);
  EXPECT_EQ(low.answer.found, Found::fails_everywhere);
  EXPECT_EQ(low.answer.first_bad, 1u);
}

TEST(NoisyBisect, MeasuresTheRateFirst) {
  NoisyBisect search({.last = 4});
  for (const bool failed : {false, true, false, true}) {
    EXPECT_EQ(search.next_step_to_test(), 4u);
    search.add_trial(4, failed);
  }
  EXPECT_EQ(search.next_step_to_test(), 4u);
  search.add_trial(4, true);
  EXPECT_NE(search.next_step_to_test(), 4u);
  EXPECT_EQ(search.trial_counts_from_step_on(4).failed, 3);
  EXPECT_EQ(search.trial_counts_from_step_on(4).passed, 2);
}

TEST(NoisyBisect, PrefersCheapTrials) {
  NoisyBisect search({.last = 16});
  for (int i = 0; i < 3; ++i) search.add_trial(16, true);
  const size_t anywhere = search.next_step_to_test().value();
  EXPECT_NE(anywhere, 3u);
  EXPECT_EQ(search.next_step_to_test([](size_t step) { return step == 3 ? 1.0 : 50.0; }), 3u);
}

TEST(NoisyBisect, RejectsASingleStep) {
  EXPECT_THROW(NoisyBisect({.last = 0}), Error);
}

}  // namespace place_search_test
}  // namespace o2lab
