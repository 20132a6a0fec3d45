// SPDX-License-Identifier: GPL-2.0-or-later
// Change-point detection for the failure rate of a case over a series of runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "stats/failure_rate.h"

namespace o2lab {

/// A possible change of a case's failure rate. It distinguishes a regression from a flaky case, whose rate
/// stays constant while its results vary by chance.
struct FailureRateChange {
  size_t first_changed_run_index =
      0;  ///< index of the first run with the new failure rate; 0 if no change was found
  FailureRate before;
  FailureRate after;
  /// The probability that a constant failure rate would produce an apparent change at least this strong
  /// anywhere in the series of runs. The value comes from a permutation test, which needs no assumption about
  /// the rate. The minimum is 1/10000.
  double p_value = 1;
};

enum class RateDirection { up, down };

/// Finds the point in `runs` (oldest first) at which the failure rate most likely rose or fell, as
/// `direction` selects. That point maximises the likelihood ratio of two separate rates to one constant rate.
/// The permutation test uses a fixed random seed, so the same runs always give the same result.
FailureRateChange detect_failure_rate_change(const std::vector<FailureRate>& runs, RateDirection direction);

}  // namespace o2lab
