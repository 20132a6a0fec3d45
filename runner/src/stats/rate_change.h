// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "stats/failure_rate.h"

namespace o2lab {

/// A possible change of a case's failure rate. Tells a regression from a flaky case, whose rate stays
/// constant while its results vary by chance.
struct RateChange {
  size_t first = 0;  ///< first run with the new rate; 0: no change
  FailureRate before;
  FailureRate after;
  /// Probability that a constant rate gives a change at least this sharp anywhere in the history. Calculated
  /// by shuffling the trials, so it needs no assumption about the rate. At least 1/10000.
  double probability = 1;
};

enum class RateMoved { up, down };

/// Finds the sharpest change in this direction between two of `runs` (oldest first): the one with the largest
/// likelihood ratio of two rates against one. Uses a fixed random seed, so the same runs always give the same
/// result.
RateChange rate_change(const std::vector<FailureRate>& runs, RateMoved direction);

}  // namespace o2lab
