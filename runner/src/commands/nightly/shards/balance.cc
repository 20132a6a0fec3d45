// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/shards/balance.h"

#include <algorithm>
#include <numeric>

namespace o2lab {

std::vector<int> balance_shards(const std::vector<Duration>& durations, int shards) {
  std::vector<size_t> order(durations.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::stable_sort(order.begin(), order.end(),
                   [&](size_t a, size_t b) { return durations[a] > durations[b]; });
  std::vector<Duration> load(static_cast<size_t>(shards), Duration::zero());
  std::vector<int> out(durations.size());
  for (const size_t one : order) {
    const auto lightest = std::min_element(load.begin(), load.end());
    *lightest += durations[one];
    out[one] = static_cast<int>(lightest - load.begin());
  }
  return out;
}

}  // namespace o2lab
