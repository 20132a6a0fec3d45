// SPDX-License-Identifier: GPL-2.0-or-later
// Sequential tests, which may be evaluated after every trial in order to stop as early as possible. The
// probability of ever giving a wrong result, at any number of trials, is at most 1 - confidence. Intervals
// for a fixed number of trials, such as wilson(), have no such guarantee.
#pragma once

#include <cstdint>

#include "stats/statistics.h"

namespace o2lab {

/// Returns a confidence interval for the rate of `hits` in `trials` that stays valid even if it is checked
/// after every trial (a confidence sequence). The interval contains every rate whose likelihood is at least
/// (1 - confidence) times the likelihood under a Beta(1/2, 1/2) mixture of all rates (Robbins, 1970, by
/// Ville's inequality). Without trials, the range is 0 to 1.
Range confidence_sequence(int64_t hits, int64_t trials, double confidence);

/// Tests whether two kinds of trial, run in pairs, fail at different rates. Each pair contributes a
/// likelihood ratio: its probability under two separate rates, estimated from the earlier pairs, divided by
/// its probability under their mean. If the true rates are equal, each ratio has an expected value of at most
/// 1. The product of the ratios then ever reaches 1/alpha with a probability of at most alpha (Turner, Ly and
/// Grünwald, "Generic E-variables for exact sequential k-sample tests", 2024).
class SequentialRateTest {
 public:
  /// Adds the outcomes of one trial of each of the two compared kinds, a and b.
  void add_pair(bool a_failed, bool b_failed);
  /// Returns the confidence, from 0 to below 1, that the two failure rates differ. The value never decreases
  /// as trials are added.
  double confidence_that_rates_differ() const;

 private:
  double log_likelihood_ratio_ = 0, max_log_likelihood_ratio_ = 0;
  int64_t pairs_ = 0, failed_a_ = 0, failed_b_ = 0;
};

}  // namespace o2lab
