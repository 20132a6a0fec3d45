// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/rate_change.h"

#include <cmath>
#include <random>
#include <utility>

namespace o2lab {
namespace {

/// Returns the binomial log-likelihood of the trial counts at the failure rate that fits them best, failed /
/// ran.
double max_log_likelihood(const FailureRate& rate) {
  const auto term = [&](int64_t n) {
    return n == 0 ? 0
                  : static_cast<double>(n) * std::log(static_cast<double>(n) / static_cast<double>(rate.ran));
  };
  return term(rate.failed) + term(rate.ran - rate.failed);
}

struct RateChangePoint {
  size_t first = 0;
  double ratio = 0;  ///< log-likelihood ratio of "the rate changes at run `first`" to "the rate is constant"
};

RateChangePoint find_most_likely_change_point(const std::vector<FailureRate>& runs, const FailureRate& total,
                                              RateDirection direction) {
  RateChangePoint out;
  FailureRate before;
  for (size_t first = 1; first < runs.size(); ++first) {
    before.ran += runs[first - 1].ran;
    before.failed += runs[first - 1].failed;
    const FailureRate after{total.ran - before.ran, total.failed - before.failed};
    if (before.ran == 0 || after.ran == 0) continue;
    const double rise = after.fraction() - before.fraction();
    if (direction == RateDirection::up ? rise <= 0 : rise >= 0) continue;
    const double ratio = max_log_likelihood(before) + max_log_likelihood(after) - max_log_likelihood(total);
    if (ratio > out.ratio) out = {first, ratio};
  }
  return out;
}

/// Redistributes the failures randomly over all trials of all runs, for the permutation test. The total
/// number of failures and the number of trials in each run stay the same.
void shuffle_failures(std::vector<FailureRate>& runs, const FailureRate& total, std::mt19937_64& random) {
  int64_t trials = total.ran, failures_left = total.failed;
  for (FailureRate& run : runs) {
    run.failed = 0;
    for (int64_t i = 0; i < run.ran; ++i, --trials) {
      const bool hit = random() % static_cast<uint64_t>(trials) < static_cast<uint64_t>(failures_left);
      run.failed += hit ? 1 : 0;
      failures_left -= hit ? 1 : 0;
    }
  }
}

}  // namespace

FailureRateChange detect_failure_rate_change(const std::vector<FailureRate>& runs, RateDirection direction) {
  FailureRate total;
  for (const FailureRate& run : runs) {
    total.ran += run.ran;
    total.failed += run.failed;
  }
  FailureRateChange out;
  const RateChangePoint observed = find_most_likely_change_point(runs, total, direction);
  if (observed.first == 0) return out;
  out.first_changed_run_index = observed.first;
  for (size_t i = 0; i < runs.size(); ++i) {
    FailureRate& side = i < observed.first ? out.before : out.after;
    side.ran += runs[i].ran;
    side.failed += runs[i].failed;
  }
  constexpr int shuffles = 9999;
  constexpr double tolerance = 1e-9;  // tolerance for rounding errors
  std::mt19937_64 random(1);
  std::vector<FailureRate> shuffled = runs;
  int as_sharp = 1;  // the observed order counts as one
  for (int i = 0; i < shuffles; ++i) {
    shuffle_failures(shuffled, total, random);
    as_sharp +=
        find_most_likely_change_point(shuffled, total, direction).ratio >= observed.ratio - tolerance ? 1 : 0;
  }
  out.p_value = static_cast<double>(as_sharp) / (shuffles + 1);
  return out;
}

}  // namespace o2lab
