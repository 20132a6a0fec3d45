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
struct RateChange {
  size_t first = 0;  ///< first run with the new rate; 0: no change
  FailureRate before;
  FailureRate after;
  /// The p-value: the probability that a constant rate gives a change at least this sharp anywhere in the
  /// history. It comes from a permutation test, which needs no assumption about the rate. The minimum is
  /// 1/10000.
  double probability = 1;
};

enum class RateDirection { up, down };

/// Finds the sharpest change in this direction between two of `runs` (oldest first): the one with the largest
/// likelihood ratio of two rates against one. Uses a fixed random seed, so the same runs always give the same
/// result.
RateChange rate_change(const std::vector<FailureRate>& runs, RateDirection direction);

}  // namespace o2lab
