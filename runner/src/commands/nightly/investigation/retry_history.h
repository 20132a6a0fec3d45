// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the retries of a nightly run with its history. A retry discards a failure, so a change that makes
// retries frequent would otherwise pass.
#pragma once

#include <optional>

#include "stats/new_findings.h"

namespace o2lab {

/// Returns the retries of one case as an excused finding; nothing if the case was not retried tonight, or has
/// failed. If the retries began with another kernel, the finding asks for reruns on both kernels.
std::optional<FindingStanding> standing_of_retries(const CaseResults& earlier, const CaseResults& tonight);
bool stands_for_retries(const StoredFinding& finding);
/// Returns a retried result, if possible one with a known race; null if there is none.
const StoredCase* retried_result_in(const CaseResults& results);
/// Returns the IDs of the known races for which the case was retried.
std::set<std::string> races_in(const StoredCase& result);

struct FrequentRace {
  std::string bug;
  FailureRate before, since;  ///< of the results of all cases
  std::string last_good_run_id;
};

/// Returns the known races that have become significantly more frequent on another kernel, over all cases. A
/// race can be too rare in each case for reruns to show that. `earlier` is ordered oldest first.
std::vector<FrequentRace> find_frequent_races(const std::vector<StoredCase>& earlier,
                                              const std::vector<StoredCase>& tonight);

}  // namespace o2lab
