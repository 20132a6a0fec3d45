// SPDX-License-Identifier: GPL-2.0-or-later
// Statistical functions for a fixed number of samples: quantiles, confidence intervals and significance
// tests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace o2lab {

/// Median; for an even number of values, the mean of the middle two. Throws an infra error if there are none.
double median(std::vector<double> values);
/// Quantile with linear interpolation (type 7 of Hyndman and Fan, 1996); quantile(v, 0.5) is median(v).
/// Throws like median().
double quantile(std::vector<double> values, double probability);

struct Range {
  double low = 0;
  double high = 0;
};

/// Logarithm of the beta function.
double log_beta(double a, double b);

/// Returns the Wilson score interval for the rate of `hits` in `trials`. `confidence` is between 0 and 1.
/// Without trials, the range is 0 to 1.
Range wilson(int64_t hits, int64_t trials, double confidence = 0.95);

/// Fisher's exact test, two-sided: the probability, if both rates are equal, of a result at most as probable
/// as this one.
double fisher(int64_t hits_a, int64_t trials_a, int64_t hits_b, int64_t trials_b);

/// How much larger the values of b are than those of a.
struct Shift {
  double median = 0;  ///< Hodges-Lehmann estimate: the median of all differences b - a
  /// Confidence interval by the exact distribution of the rank sum (Mann and Whitney, 1947).
  Range interval;
  /// There are enough values for an interval. At 95 %, the minimum sample sizes are 4 and 4, 3 and 5, or 2
  /// and 8.
  bool known = false;
  bool differs() const { return known && (interval.low > 0 || interval.high < 0); }
};

/// Estimates the shift between two samples. Assumes only that both have the same distribution except for the
/// shift. Deterministic.
Shift shift_of(const std::vector<double>& a, const std::vector<double>& b, double confidence = 0.95);
/// Returns the p-value of the shift: the smallest p for which shift_of(a, b, 1 - p).differs() is true, or 1
/// if there is none.
double shift_p_value(const std::vector<double>& a, const std::vector<double>& b);
/// Returns how many outliers the interval of shift_of() tolerates for samples of m and n values. That is the
/// number of differences outside the interval on each side. 0 means that there are too few values.
size_t tolerated_outliers(size_t m, size_t n, double confidence);

/// Estimates the shift of paired values from their differences b - a: the median of the means of all pairs of
/// differences, with an interval of at least 95 % by the exact distribution of the signed rank sum (Wilcoxon,
/// 1945). Needs at least 6 pairs.
Shift shift_of_pairs(const std::vector<double>& differences);

/// Corrects for multiple tests (Benjamini and Hochberg, 1995). Returns for each p-value whether it is still
/// significant at the given false discovery rate.
std::vector<bool> benjamini_hochberg(const std::vector<double>& p, double false_discovery_rate = 0.05);

}  // namespace o2lab
