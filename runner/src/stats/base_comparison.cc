// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/base_comparison.h"

#include "stats/finding_runs.h"
#include "stats/statistics.h"

namespace o2lab {

RerunVerdict verdict_after_pairs(int pairs, int failures, int base_failures) {
  constexpr int kPairsIfAbsent = 5, kPairsIfSimilar = 10;
  // The test is repeated after each pair, which gives a finding of both kernels many chances.
  const double level = base_failures == 0 ? kMaxChance : kMaxChance / 4;
  if (failures > base_failures && fisher_exact_p_value(failures, pairs, base_failures, pairs) <= level)
    return RerunVerdict::worse;
  const bool is_similar = base_failures > 0 && 3 * base_failures >= 2 * failures;
  const int needed = base_failures == pairs ? kMinPairsWithBase
                     : failures == 0        ? kPairsIfAbsent
                     : is_similar           ? kPairsIfSimilar
                                            : kMaxPairsWithBase;
  if (pairs < needed) return RerunVerdict::open;
  return is_similar ? RerunVerdict::alike : RerunVerdict::too_rare;
}

}  // namespace o2lab
