// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace o2lab {

/// Finds the step that introduced a failure which does not occur every time: a bisection that weighs every
/// trial.
///
/// Steps are numbered 0 to n. Steps before the culprit pass; the culprit and all later steps fail at the
/// same, unknown rate. Bayes' rule gives each possible place of the culprit a probability from all trials so
/// far. The rate is integrated out with Jeffreys' prior, Beta(1/2, 1/2), so that an estimate from few
/// failures counts little. The next trial is made at the step that is expected to give the most information.
/// The search ends when one place is probable enough. At the start, all places are equally probable.
class NoisyBisect {
 public:
  struct Options {
    size_t last = 1;           ///< last step, which fails; step 0 passes
    double confidence = 0.99;  ///< required probability that the answer is right, between 0.5 and 1
    double background = 0;     ///< failure rate of steps before the culprit
    /// After this many passes of the last step without a failure, it counts as passing.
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
    /// The culprit is at or before this step. If steps between `passes` and this one cannot be tested, it may
    /// be any of them.
    size_t fails = 0;
    double confidence = 0;
  };
  struct Tally {
    int64_t passed = 0, failed = 0;
  };
  /// Number of failures of the last step before other steps are tried, to get an estimate of the rate.
  static constexpr int64_t failures_before_search = 3;

  explicit NoisyBisect(const Options& options);

  /// Adds the result of one trial.
  void add_trial(size_t step, bool failed);
  /// Excludes a step that cannot be tested, for example because it does not build.
  void cannot_tell(size_t step);

  Answer answer() const;
  /// The step to test next; nullopt if there is an answer. `cost`: relative cost of one trial of a step;
  /// default 1 for all.
  std::optional<size_t> next(const std::function<double(size_t)>& cost = {}) const;
  /// The most probable place and its probability.
  Answer best() const;
  const Tally& tally(size_t step) const { return tallies_.at(step); }
  bool can_tell(size_t step) const { return testable_.at(step); }
  /// Sum of the trials of step `fails` and all later ones.
  Tally tally_from(size_t fails) const;

 private:
  /// A possible place of the culprit: after step `passes`, and at or before step `fails`. `passes` is -1 if
  /// no earlier step can be tested; `fails` is last + 1 if no step fails.
  struct Place {
    int64_t passes = -1;
    size_t fails = 0;
    double weight = 0;    ///< probability of this place
    double fails_at = 0;  ///< expected failure rate from the culprit on
  };
  std::vector<Place> places() const;
  Answer answer_of(const Place& place) const;

  Options options_;
  std::vector<Tally> tallies_;
  std::vector<bool> testable_;
};

}  // namespace o2lab
