// SPDX-License-Identifier: GPL-2.0-or-later
// Compares how often two kernels show a finding that has an excuse: a known bug, or a base that fails too.
#pragma once

#include <set>

#include "commands/nightly/investigation/culprit_search.h"
#include "stats/base_comparison.h"

namespace o2lab {

struct RerunComparison {
  bool is_needed = false;
  RerunVerdict verdict = RerunVerdict::open;
  int pairs = 0, bad_failures = 0, good_failures = 0;
  std::string reported_in, seen_in;  ///< the night that called the finding new, and the last one that had it
  std::set<std::string> absent_in;   ///< the nights since then in which another kernel did not have it

  /// Counts the trials on both ends of `search`. Returns the end for the next trial, or sets the verdict and
  /// returns an empty string.
  std::string advance(const CulpritSearch& search);
  /// True from the verdict `worse` until the finding has been absent for too long for chance.
  bool is_unfixed_regression() const;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(RerunComparison, is_needed, verdict, pairs, bad_failures, good_failures,
                                   reported_in, seen_in, absent_in)

}  // namespace o2lab
