// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/statistics.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>
#include <numeric>

#include "base/error.h"

namespace o2lab {
namespace {

constexpr double kNormalZScore95 = 1.959963984540054;  // 97.5 % quantile of the normal distribution

/// Quantile of the standard normal distribution.
double normal_quantile(double probability) {
  double low = -40;
  double high = 40;
  while (high - low > 1e-12) {
    const double middle = (low + high) / 2;
    (std::erfc(-middle / std::numbers::sqrt2) / 2 < probability ? low : high) = middle;
  }
  return low;
}

/// Returns the standard deviation of the Mann-Whitney U statistic for samples of m and n values. It is used
/// for the normal approximation with large samples.
double mann_whitney_stddev(size_t m, size_t n) {
  return std::sqrt(static_cast<double>(m * n * (m + n + 1)) / 12);
}

// The exact distribution of the Mann-Whitney U statistic is used if the product of the two sample sizes is at
// most this value. For larger samples the normal approximation is good enough.
constexpr size_t kMaxSampleSizeProductForExactTest = 2500;

/// P(U <= u) for u from 0 to m * n / 2, where U is the Mann-Whitney statistic of m and n values.
std::vector<double> mann_whitney_cdf(size_t m, size_t n) {
  // The number of arrangements with U = u is the coefficient of x^u in the Gaussian binomial of m + n over m,
  // the product of (1 - x^(n+i)) / (1 - x^i). Only the lower half is needed.
  const size_t half = m * n / 2;
  std::vector<double> ways(half + 1, 0.0);
  ways[0] = 1;
  double all = 1;
  for (size_t i = 1; i <= m; ++i) {
    for (size_t u = half + 1; u-- > n + i;) ways[u] -= ways[u - n - i];
    for (size_t u = i; u <= half; ++u) ways[u] += ways[u - i];
    all = all * static_cast<double>(n + i) / static_cast<double>(i);
  }
  double below = 0;
  for (double& one : ways) one = below += one / all;
  return ways;
}

/// Returns the largest k with P(U < k) <= `tail`, where U is the Mann-Whitney statistic for samples of m and
/// n values. The k-th smallest and the k-th largest pairwise difference of the samples are the bounds of the
/// confidence interval of their shift.
size_t mann_whitney_critical_value(size_t m, size_t n, double tail) {
  if (m * n > kMaxSampleSizeProductForExactTest)
    return static_cast<size_t>(
        std::max(0.0, static_cast<double>(m * n) / 2 + normal_quantile(tail) * mann_whitney_stddev(m, n)));
  const std::vector<double> below = mann_whitney_cdf(m, n);
  const auto k = std::find_if(below.begin(), below.end(), [&](double p) { return p > tail; });
  return k == below.end() ? m * n / 2 : static_cast<size_t>(k - below.begin());
}

/// Returns the largest k with P(W < k) <= 2.5 %, where W is the Wilcoxon signed-rank statistic of n paired
/// differences. The exact distribution is computed by counting the subsets of the ranks 1 to n that have each
/// sum.
size_t signed_rank_critical_value(size_t n) {
  if (n > 50) {
    const auto d = static_cast<double>(n);
    return static_cast<size_t>(
        std::max(0.0, d * (d + 1) / 4 - kNormalZScore95 * std::sqrt(d * (d + 1) * (2 * d + 1) / 24)));
  }
  const size_t half = n * (n + 1) / 4;
  std::vector<double> ways(half + 1, 0.0);
  ways[0] = 1;
  for (size_t rank = 1; rank <= n; ++rank)
    for (size_t w = half + 1; w-- > rank;) ways[w] += ways[w - rank];
  double below = 0;
  for (size_t k = 0; k <= half; ++k) {
    below += std::ldexp(ways[k], -static_cast<int>(n));
    if (below > 0.025) return k;
  }
  return half;
}

/// Returns the Walsh average at `rank` (from 0) in ascending order. The Walsh averages are the means of all
/// pairs of values, including each value with itself. Bisects by value, because listing the means would take
/// quadratic time and memory.
double walsh_average_at_rank(const std::vector<double>& sorted, size_t rank) {
  const auto count_up_to = [&](double limit) {
    size_t count = 0, end = sorted.size();
    for (size_t i = 0; i < end; ++i) {
      while (end > i && (sorted[i] + sorted[end - 1]) / 2 > limit) --end;
      count += end - i;
    }
    return count;
  };
  double low = sorted.front(), high = sorted.back();
  if (count_up_to(low) > rank) return low;
  for (double middle = std::midpoint(low, high); low < middle && middle < high;
       middle = std::midpoint(low, high))
    (count_up_to(middle) > rank ? high : low) = middle;
  return high;
}

/// Returns the median of `differences`, with a confidence interval from the k-th smallest to the k-th largest
/// difference. If k is 0, the interval is unbounded.
LocationShift shift_from_differences(std::vector<double> differences, size_t k) {
  LocationShift out;
  std::sort(differences.begin(), differences.end());
  out.median = median(differences);
  out.has_interval = k > 0;
  constexpr double infinity = std::numeric_limits<double>::infinity();
  out.confidence_interval = out.has_interval ? Range{differences[k - 1], differences[differences.size() - k]}
                                             : Range{-infinity, infinity};
  return out;
}

}  // namespace

double log_beta(double a, double b) {
  return std::lgamma(a) + std::lgamma(b) - std::lgamma(a + b);
}

double quantile(std::vector<double> values, double probability) {
  if (values.empty()) fail(ErrorKind::infra, "cannot compute a median or quantile of an empty list");
  std::sort(values.begin(), values.end());
  const double at = probability * static_cast<double>(values.size() - 1);
  const auto below = static_cast<size_t>(at);
  if (below + 1 >= values.size()) return values.back();
  return values[below] + (at - static_cast<double>(below)) * (values[below + 1] - values[below]);
}

double median(std::vector<double> values) {
  return quantile(std::move(values), 0.5);
}

double fisher_exact_p_value(int64_t hits_a, int64_t trials_a, int64_t hits_b, int64_t trials_b) {
  const int64_t hits = hits_a + hits_b;
  const auto log_choose = [](int64_t n, int64_t k) {
    return std::lgamma(static_cast<double>(n + 1)) - std::lgamma(static_cast<double>(k + 1)) -
           std::lgamma(static_cast<double>(n - k + 1));
  };
  const auto log_of = [&](int64_t in_a) {
    return log_choose(trials_a, in_a) + log_choose(trials_b, hits - in_a);
  };
  const double observed = log_of(hits_a);
  const double all = log_choose(trials_a + trials_b, hits);
  constexpr double tolerance = 1e-7;  // tolerance for rounding errors
  double out = 0;
  for (int64_t in_a = std::max<int64_t>(0, hits - trials_b); in_a <= std::min(hits, trials_a); ++in_a)
    if (const double one = log_of(in_a); one <= observed + tolerance) out += std::exp(one - all);
  return std::min(out, 1.0);
}

Range wilson_score_interval(int64_t hits, int64_t trials, double confidence) {
  if (trials <= 0) return {0, 1};
  const double w = confidence == 0.95 ? kNormalZScore95 : normal_quantile((1 + confidence) / 2);
  const auto n = static_cast<double>(trials);
  const double p = static_cast<double>(hits) / n;
  const double middle = (p + w * w / (2 * n)) / (1 + w * w / n);
  const double half = w / (1 + w * w / n) * std::sqrt(p * (1 - p) / n + w * w / (4 * n * n));
  return {hits == 0 ? 0 : std::max(0.0, middle - half), hits == trials ? 1 : std::min(1.0, middle + half)};
}

LocationShift estimate_location_shift(const std::vector<double>& a, const std::vector<double>& b,
                                      double confidence) {
  if (a.empty() || b.empty()) return {};
  std::vector<double> differences;
  differences.reserve(a.size() * b.size());
  for (const double x : a)
    for (const double y : b) differences.push_back(y - x);
  return shift_from_differences(std::move(differences),
                                mann_whitney_critical_value(a.size(), b.size(), (1 - confidence) / 2));
}

double shift_p_value(const std::vector<double>& a, const std::vector<double>& b) {
  if (a.empty() || b.empty()) return 1;
  size_t not_above = 0, not_below = 0;  // equal values count against both directions
  for (const double x : a)
    for (const double y : b) {
      if (y <= x) ++not_above;
      if (y >= x) ++not_below;
    }
  const size_t against = std::min(not_above, not_below), all = a.size() * b.size();
  if (against >= all / 2) return 1;
  if (all > kMaxSampleSizeProductForExactTest)
    return std::erfc((static_cast<double>(all) / 2 - static_cast<double>(against + 1)) /
                     mann_whitney_stddev(a.size(), b.size()) / std::numbers::sqrt2);
  return std::min(1.0, 2 * mann_whitney_cdf(a.size(), b.size())[against]);
}

std::vector<bool> benjamini_hochberg(const std::vector<double>& p_values, double false_discovery_rate) {
  std::vector<double> sorted = p_values;
  std::sort(sorted.begin(), sorted.end());
  double limit = -1;
  for (size_t i = 0; i < sorted.size(); ++i)
    if (sorted[i] <= false_discovery_rate * static_cast<double>(i + 1) / static_cast<double>(sorted.size()))
      limit = sorted[i];
  std::vector<bool> out;
  for (const double one : p_values) out.push_back(one <= limit);
  return out;
}

size_t tolerated_outliers(size_t m, size_t n, double confidence) {
  return m == 0 || n == 0 ? 0 : mann_whitney_critical_value(m, n, (1 - confidence) / 2);
}

LocationShift estimate_paired_location_shift(const std::vector<double>& differences) {
  if (differences.empty()) return {};
  std::vector<double> sorted = differences;
  std::sort(sorted.begin(), sorted.end());
  const size_t means = sorted.size() * (sorted.size() + 1) / 2, k = signed_rank_critical_value(sorted.size());
  constexpr double infinity = std::numeric_limits<double>::infinity();
  LocationShift out;
  out.median =
      median({walsh_average_at_rank(sorted, (means - 1) / 2), walsh_average_at_rank(sorted, means / 2)});
  out.has_interval = k > 0;
  out.confidence_interval =
      out.has_interval ? Range{walsh_average_at_rank(sorted, k - 1), walsh_average_at_rank(sorted, means - k)}
                       : Range{-infinity, infinity};
  return out;
}

}  // namespace o2lab
