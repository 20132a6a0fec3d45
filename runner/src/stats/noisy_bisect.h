// SPDX-License-Identifier: GPL-2.0-or-later
// A Bayesian bisection for failures that do not reproduce in every trial.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace o2lab {

/// Finds the step (the culprit) that introduced an intermittent failure.
///
/// Steps are numbered 0 to n. Steps before the culprit pass. The culprit and all later steps fail at the
/// same, unknown rate. All positions of the culprit start out equally probable, and Bayes' rule updates them
/// from all trials so far. The rate is integrated out with Jeffreys' prior, Beta(1/2, 1/2), so that an
/// estimate from few failures has little weight. The next trial runs at the step with the highest expected
/// information gain. The search ends when one position is probable enough.
class NoisyBisect {
 public:
  struct Options {
    size_t last = 1;           ///< last step, which fails; step 0 passes
    double confidence = 0.99;  ///< required probability that the answer is right, between 0.5 and 1
    double background = 0;     ///< failure rate of steps before the culprit
    /// The last step counts as good after it has passed this many times without a failure.
    int64_t give_up = 100;
  };
  enum class Found {
    nothing_yet,
    place,
    fails_everywhere,  ///< the first step that can be tested fails already
    never_fails,       ///< the last step does not fail
    cannot_tell,       ///< the last step cannot be tested
  };
  struct Answer {
    Found found = Found::nothing_yet;
    /// The culprit is after this step. 0 for fails_everywhere, where there is no such step.
    size_t passes = 0;
    /// The culprit is at or before this step. If steps between `last_good` and this one cannot be tested, it
    /// may be any of them.
    size_t fails = 0;
    double confidence = 0;
  };
  struct Tally {
    int64_t passed = 0, failed = 0;
  };
  /// How often the last step must fail before other steps are tried. These failures give an estimate of the
  /// rate.
  static constexpr int64_t failures_before_search = 3;

  explicit NoisyBisect(const Options& options);

  /// Adds the result of one trial.
  void add_trial(size_t step, bool failed);
  /// Excludes a step that cannot be tested, for example because it does not build.
  void cannot_tell(size_t step);

  Answer answer() const;
  /// Returns the step to test next, or nullopt if the search has ended. `cost` returns the relative cost of
  /// one trial of a step; the default is 1 for all steps.
  std::optional<size_t> next(const std::function<double(size_t)>& cost = {}) const;
  /// Returns the most probable position of the culprit and its probability.
  Answer best() const;
  const Tally& tally(size_t step) const { return tallies_.at(step); }
  bool can_tell(size_t step) const { return testable_.at(step); }
  /// Returns the sum of the trials of step `fails` and all later steps.
  Tally tally_from(size_t fails) const;

 private:
  /// The hypothesis that the culprit is after step `passes` and at or before step `fails`. `passes` is -1 if
  /// no earlier step can be tested. `fails` is last + 1 if no step fails.
  struct Hypothesis {
    int64_t passes = -1;
    size_t fails = 0;
    double weight = 0;        ///< probability of this hypothesis
    double failure_rate = 0;  ///< expected failure rate from the culprit on
  };
  std::vector<Hypothesis> hypotheses() const;
  Answer answer_of(const Hypothesis& place) const;

  Options options_;
  std::vector<Tally> tallies_;
  std::vector<bool> testable_;
};

}  // namespace o2lab
