// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <vector>

#include "base/clock.h"

namespace o2lab {

/// Assigns each case to one of `shards` shards (from 0) by its expected duration: the longest first, each to
/// the shard with the smallest sum so far. The largest sum is at most 4/3 of the optimum (Graham). Ties go by
/// order, so the same input always gives the same result.
std::vector<int> balance(const std::vector<Duration>& lengths, int shards);

}  // namespace o2lab
