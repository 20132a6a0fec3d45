// SPDX-License-Identifier: GPL-2.0-or-later
// The rule by which the nightly run, `try` and `--baseline unpatched` decide whether the base fails too. One
// failure of the base is not enough, because a change can turn a rare failure into a frequent one.
#pragma once

#include <nlohmann/json.hpp>

namespace o2lab {

enum class RerunVerdict {
  open,
  worse,     ///< the finding is significantly more frequent with the change
  alike,     ///< the base has the finding about as often
  too_rare,  ///< the base has shown the finding less often or never, but that may be chance
  untested   ///< the trials gave no result; only the caller can know this
};
NLOHMANN_JSON_SERIALIZE_ENUM(RerunVerdict, {{RerunVerdict::open, "open"},
                                            {RerunVerdict::worse, "worse"},
                                            {RerunVerdict::alike, "alike"},
                                            {RerunVerdict::too_rare, "too_rare"},
                                            {RerunVerdict::untested, "untested"}})

/// The pairs of trials that suffice if the base fails in all of them, and the most that a verdict needs.
inline constexpr int kMinPairsWithBase = 3, kMaxPairsWithBase = 24;

/// Judges the counts after each pair of trials, one on each kernel. The first verdict other than `open` is
/// final. The trial that has raised the suspicion must not be counted, because it is no fair sample.
RerunVerdict verdict_after_pairs(int pairs, int failures, int base_failures);

}  // namespace o2lab
