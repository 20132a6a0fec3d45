// SPDX-License-Identifier: GPL-2.0-or-later
// A Bayesian bisection for failures that do not reproduce in every trial.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace o2lab {

/// Bisects a sequence of steps, such as commits or patches, to find the step (the culprit) that introduced an
/// intermittent failure.
///
/// Steps are numbered 0 to n. Steps before the culprit pass. The culprit and all later steps fail at the
/// same, unknown rate. All positions of the culprit start out equally probable, and Bayes' rule updates them
/// from all trials so far. The rate is integrated out with Jeffreys' prior, Beta(1/2, 1/2), so that an
/// estimate from few failures has little weight. The next trial runs at the step with the highest expected
/// information gain. The search ends when one position is probable enough.
class NoisyBisect {
 public:
  struct Options {
    size_t last = 1;             ///< index of the last step, which is known to fail; step 0 is known to pass
    double confidence = 0.99;    ///< required probability that the answer is right, between 0.5 and 1
    double background_rate = 0;  ///< failure rate of steps before the culprit
    /// The bisection ends with Found::never_fails if the last step passes this many trials without ever
    /// failing.
    int64_t max_passes = 100;
  };
  enum class Found {
    undecided,
    culprit,
    fails_everywhere,  ///< even the earliest testable step fails, so no step is known to be good
    never_fails,       ///< the failure does not reproduce even at the last step
    untestable,        ///< the last step cannot be tested
  };
  struct Answer {
    Found found = Found::undecided;
    /// The latest step that is believed to be good; the culprit comes after it. 0 for
    /// Found::fails_everywhere, where no step is good.
    size_t last_good = 0;
    /// The earliest step that is believed to be bad. It is the culprit, unless there are untestable steps
    /// between `last_good` and this step; any of those may then be the culprit.
    size_t first_bad = 0;
    double confidence = 0;
  };
  struct Tally {
    int64_t passed = 0, failed = 0;
  };
  /// The number of failures that must be seen at the last (known-bad) step before other steps are tested.
  /// These failures give an estimate of the failure rate.
  static constexpr int64_t kMinFailuresBeforeBisecting = 3;

  explicit NoisyBisect(const Options& options);

  /// Adds the result of one trial.
  void add_trial(size_t step, bool failed);
  /// Excludes a step that cannot be tested, for example because it does not build.
  void mark_untestable(size_t step);

  Answer final_result() const;
  /// Returns the step to test next, or nullopt if the search has ended. `cost` returns the relative cost of
  /// one trial of a step; the default is 1 for all steps.
  std::optional<size_t> next_step_to_test(const std::function<double(size_t)>& cost = {}) const;
  /// Returns the most probable position of the culprit and its probability.
  Answer most_probable_result() const;
  const Tally& trial_counts_at(size_t step) const { return trial_counts_by_step_.at(step); }
  bool is_testable(size_t step) const { return is_step_testable_.at(step); }
  /// Returns the total numbers of passed and failed trials at `first_step` and all later steps.
  Tally trial_counts_from_step_on(size_t first_step) const;

 private:
  /// The hypothesis that the culprit is after step `last_good` and at or before step `first_bad`. `last_good`
  /// is -1 if no earlier step can be tested. `first_bad` is Options::last + 1 if no step fails.
  struct Hypothesis {
    int64_t last_good = -1;
    size_t first_bad = 0;
    double weight = 0;        ///< probability of this hypothesis
    double failure_rate = 0;  ///< expected failure rate of the culprit and all later steps
  };
  std::vector<Hypothesis> hypotheses() const;
  Answer result_for_hypothesis(const Hypothesis& hypothesis) const;

  Options options_;
  std::vector<Tally> trial_counts_by_step_;
  std::vector<bool> is_step_testable_;
};

}  // namespace o2lab
