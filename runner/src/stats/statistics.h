// SPDX-License-Identifier: GPL-2.0-or-later
// Statistical functions for a fixed number of samples: quantiles, confidence intervals and significance
// tests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace o2lab {

/// Returns the median; for an even number of values, the mean of the middle two. Throws ErrorKind::infra if
/// `values` is empty.
double median(std::vector<double> values);
/// Returns a quantile with linear interpolation (type 7 of Hyndman and Fan, 1996). Throws ErrorKind::infra if
/// `values` is empty.
double quantile(std::vector<double> values, double probability);

struct Range {
  double low = 0;
  double high = 0;
};

/// Logarithm of the beta function.
double log_beta(double a, double b);

/// Returns the Wilson score interval for the rate of `hits` in `trials`. `confidence` is between 0 and 1.
/// Without trials, the range is 0 to 1.
Range wilson_score_interval(int64_t hits, int64_t trials, double confidence = 0.95);

/// Fisher's exact test, two-sided: the probability, if both rates are equal, of a result at most as probable
/// as this one.
double fisher_exact_p_value(int64_t hits_a, int64_t trials_a, int64_t hits_b, int64_t trials_b);

/// An estimate of how much larger the values of a sample b are than those of a sample a, with a confidence
/// interval.
struct LocationShift {
  double median = 0;  ///< Hodges-Lehmann estimate: the median of all differences b - a
  /// Confidence interval by the exact distribution of the rank sum (Mann and Whitney, 1947).
  Range confidence_interval;
  /// True if the samples are large enough for a finite confidence interval. At 95 % confidence, the two
  /// samples need at least 4 and 4, 3 and 5, or 2 and 8 values.
  bool has_interval = false;
  bool is_significant() const {
    return has_interval && (confidence_interval.low > 0 || confidence_interval.high < 0);
  }
};

/// Estimates how much larger the values of `b` are than those of `a` (Hodges-Lehmann estimate). Assumes only
/// that both samples have the same distribution apart from this shift. Uses no random resampling.
LocationShift estimate_location_shift(const std::vector<double>& a, const std::vector<double>& b,
                                      double confidence = 0.95);
/// Returns the two-sided p-value of the Mann-Whitney test of `a` against `b`. It is the smallest p for which
/// estimate_location_shift(a, b, 1 - p) is significant, or 1 if there is no such p.
double shift_p_value(const std::vector<double>& a, const std::vector<double>& b);
/// Returns how many outliers the confidence interval of estimate_location_shift() tolerates, for samples of m
/// and n values. The result is the rank, counted from either end, of the pairwise differences that bound the
/// interval. 0 means that the samples are too small for an interval.
size_t tolerated_outliers(size_t m, size_t n, double confidence);

/// Estimates the shift between paired samples from the differences b - a of the pairs. The estimate is the
/// Hodges-Lehmann pseudomedian of the differences. The confidence interval has a level of at least 95 %,
/// comes from the Wilcoxon signed-rank test, and needs at least 6 pairs.
LocationShift estimate_paired_location_shift(const std::vector<double>& differences);

/// Corrects for multiple tests (Benjamini and Hochberg, 1995). Returns for each p-value whether it is still
/// significant at the given false discovery rate.
std::vector<bool> benjamini_hochberg(const std::vector<double>& p_values, double false_discovery_rate = 0.05);

}  // namespace o2lab
