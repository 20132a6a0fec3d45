// SPDX-License-Identifier: GPL-2.0-or-later
// Tests whether a case fails at different rates on two kernels, from pairs of trials with one trial on each
// kernel.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "stats/failure_rate.h"
#include "stats/sequential.h"

namespace o2lab {

/// Returns which of the two compared kernels (0 or 1) a trial runs on. Trials run in pairs with one trial per
/// kernel; `pair` is the index of the pair, and `position_in_pair` is 0 or 1. The order within a pair is
/// pseudo-random, so that neither kernel always runs first.
size_t kernel_index_for_trial(uint64_t seed, int64_t pair, size_t position_in_pair);

/// Returns the exit code for a comparison of two kernels that found no difference between them:
/// - 0 if every case that ran has a verdict on both kernels
/// - 4 if no case has any verdict
/// - otherwise 3 if an infrastructure error caused a missing verdict, and 4 if only skips did
int exit_code_when_kernels_do_not_differ(const std::vector<CaseResult>& results);

/// Collects the results of a case on two kernels and tests whether the failure rates differ.
class KernelComparison {
 public:
  struct Options {
    std::string a, b;  ///< names of the kernels
    /// If true, a sequential test is applied after every pair, so that the run can stop as soon as the result
    /// is known. If false, Fisher's exact test is applied after a fixed number of pairs.
    bool until_confident = false;
    double confidence = 0.95;
    double within = 0.1;  ///< failure rates that differ by at most this fraction count as equal
  };
  explicit KernelComparison(Options options) : options_(std::move(options)) {}

  /// Adds the result of a trial on kernel 0 or 1. `pair` is the index, from 0, of the pair of trials (one per
  /// kernel) that the trial belongs to. Pairs may finish in any order.
  void add(int64_t pair, size_t kernel, const CaseResult& result);
  /// Returns the statistical confidence (0 to 1), computed from the trials so far, that the two kernels have
  /// different failure rates.
  double confidence_that_rates_differ() const;
  bool rates_differ_significantly() const { return confidence_that_rates_differ() >= options_.confidence; }
  /// Returns whether the trials show, with the required confidence, that the two failure rates differ by at
  /// most Options::within. Always false unless Options::until_confident is set.
  bool rates_are_equal_within_tolerance() const;
  /// Returns whether the comparison should stop because too many consecutive pairs of trials (one trial per
  /// kernel) had a trial without a verdict.
  bool too_many_pairs_without_verdict() const {
    return too_many_inconclusive_trials(consecutive_pairs_without_verdict_,
                                        next_pair_to_evaluate_ > consecutive_pairs_without_verdict_);
  }
  bool is_decided() const {
    return rates_differ_significantly() || rates_are_equal_within_tolerance() ||
           too_many_pairs_without_verdict();
  }
  /// Describes the failure counts on both kernels and the confidence, as in "3 of 200 failed on debug, 0 of
  /// 600 on stock; 99.9 % sure that the rates differ".
  std::string text() const;
  /// Returns the conclusion of the comparison in one line, as in "fails on debug (2 of 2), not on stock (0 of
  /// 2); too few to be sure: --repeat 4". The --repeat value is the number of trials that would make the
  /// difference significant.
  std::string summary() const;
  /// Returns whether at least one trial passed on each kernel and no trial failed.
  bool all_passed() const {
    return has_verdicts_on_both_kernels() && failure_rates_[0].failed + failure_rates_[1].failed == 0;
  }
  nlohmann::json json() const;

 private:
  bool has_verdicts_on_both_kernels() const { return failure_rates_[0].ran > 0 && failure_rates_[1].ran > 0; }
  /// Returns how many trials per kernel would make the difference significant if the failure rates stayed as
  /// observed, or 0 if 1000 would not be enough.
  int64_t trial_pairs_needed_for_significance() const;

  const Options options_;
  enum class Trial { outstanding, passed, failed, no_verdict };
  struct Pair {
    std::array<Trial, 2> outcomes{};
    bool complete() const { return outcomes[0] != Trial::outstanding && outcomes[1] != Trial::outstanding; }
    bool has_verdict() const { return outcomes[0] != Trial::no_verdict && outcomes[1] != Trial::no_verdict; }
  };
  std::array<FailureRate, 2> failure_rates_;
  std::map<int64_t, Pair> pending_trial_pairs_;
  int64_t next_pair_to_evaluate_ = 0;  ///< index of the next pair of trials to feed to the sequential test
  SequentialRateTest sequential_test_;
  int consecutive_pairs_without_verdict_ =
      0;  ///< consecutive pairs of trials in which a trial had no verdict
};

}  // namespace o2lab
