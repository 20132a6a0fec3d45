// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>

#include "stats/statistics.h"

namespace o2lab {

// Tests that may be checked after every trial, to stop as soon as there is an answer: the probability of ever
// giving a wrong answer, at any number of trials, is at most 1 - confidence. Intervals for a fixed number of
// trials, such as wilson(), do not allow that.

/// Confidence sequence for the rate of `hits` in `trials`: all rates under which the trials are not more than
/// 1/(1 - confidence) times less probable than under a mixture of all rates (Beta(1/2, 1/2); Robbins, 1970,
/// by Ville's inequality). 0 to 1 without trials.
Range confidence_sequence(int64_t hits, int64_t trials, double confidence);

/// Tests whether two kinds of trial, made in pairs of one each, fail at different rates. The evidence is a
/// product over all pairs: how much more probable the pair is under two rates, estimated from the pairs
/// before, than under their mean. If the true rates are equal, each factor has an expectation of at most 1,
/// so the product ever reaches 1/alpha with probability alpha at most (after Turner, Ly and Grünwald,
/// "Generic E-variables for exact sequential k-sample tests", 2024).
class RatesDiffer {
 public:
  /// Adds a pair of trials; true means failed.
  void add_pair(bool a, bool b);
  /// Confidence that the rates differ, from 0 to below 1. Never decreases.
  double confidence() const;

 private:
  double log_evidence_ = 0, most_ = 0;
  int64_t pairs_ = 0, failed_a_ = 0, failed_b_ = 0;
};

}  // namespace o2lab
