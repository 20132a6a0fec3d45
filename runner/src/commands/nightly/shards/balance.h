// SPDX-License-Identifier: GPL-2.0-or-later
// Distributes the cases of a nightly run over shards so that all shards take about the same time.
#pragma once

#include <vector>

#include "base/clock.h"

namespace o2lab {

/// Returns the shard (counted from 0) of each case. The longest case is assigned first, always to the shard
/// with the smallest total duration so far. The largest total is then at most 4/3 of the optimum (Graham's
/// bound). Ties are broken by position, so the same input always gives the same result.
std::vector<int> balance_shards(const std::vector<Duration>& durations, int shards);

}  // namespace o2lab
