// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/sequential.h"

#include <algorithm>
#include <cmath>

namespace o2lab {

namespace {

/// Returns the log-likelihood of `hits` successes and `misses` failures in Bernoulli trials with the success
/// probability `rate`.
double log_likelihood(double rate, double hits, double misses) {
  double out = 0;
  if (hits > 0) out += hits * std::log(rate);
  if (misses > 0) out += misses * std::log1p(-rate);
  return out;
}

}  // namespace

Range confidence_sequence(int64_t hits, int64_t trials, double confidence) {
  if (trials <= 0) return {0, 1};
  const auto k = static_cast<double>(hits);
  const auto misses = static_cast<double>(trials - hits);
  const double min_log_likelihood =
      log_beta(k + 0.5, misses + 0.5) - log_beta(0.5, 0.5) + std::log1p(-confidence);
  // The likelihood decreases monotonically on both sides of the observed rate, so a binary search finds each
  // bound of the confidence interval.
  const auto find_bound = [&](double inside, double outside) {
    if (log_likelihood(outside, k, misses) >= min_log_likelihood) return outside;
    while (std::abs(inside - outside) > 1e-9) {
      const double middle = (inside + outside) / 2;
      (log_likelihood(middle, k, misses) >= min_log_likelihood ? inside : outside) = middle;
    }
    return outside;
  };
  const double observed_rate = k / static_cast<double>(trials);
  return {find_bound(observed_rate, 0), find_bound(observed_rate, 1)};
}

void SequentialRateTest::add_pair(bool a_failed, bool b_failed) {
  // The rates are estimated from the earlier pairs. Half a failure and half a pass are added, so that no
  // estimate is 0 or 1.
  const auto estimate = [&](int64_t failed) {
    return (static_cast<double>(failed) + 0.5) / (static_cast<double>(pairs_) + 1);
  };
  const double rate_a = estimate(failed_a_);
  const double rate_b = estimate(failed_b_);
  const double mean_rate = (rate_a + rate_b) / 2;
  const auto log_ratio = [&](bool failed, double rate) {
    return std::log(failed ? rate / mean_rate : (1 - rate) / (1 - mean_rate));
  };
  log_likelihood_ratio_ += log_ratio(a_failed, rate_a) + log_ratio(b_failed, rate_b);
  max_log_likelihood_ratio_ = std::max(max_log_likelihood_ratio_, log_likelihood_ratio_);
  ++pairs_;
  failed_a_ += a_failed ? 1 : 0;
  failed_b_ += b_failed ? 1 : 0;
}

double SequentialRateTest::confidence_that_rates_differ() const {
  return 1 - std::exp(-max_log_likelihood_ratio_);
}

}  // namespace o2lab
