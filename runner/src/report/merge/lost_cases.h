// SPDX-License-Identifier: GPL-2.0-or-later
// Finds missing results for `o2lab merge`: cases or repetitions that should have run, but that none of the
// merged runs contains.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/journal.h"

namespace o2lab {

/// A case for which one of the merged runs must have a result.
struct ExpectedCase {
  std::string leg_name;
  std::string name;
  std::optional<int> shard = {};  ///< index of the shard that should have run the case, if known
};

/// Returns the cases that a run and the other shards of the same command should have run.
std::vector<ExpectedCase> requested_cases(const RunRequest& request, const std::string& leg);

/// Returns an error message for each case that has fewer results than --repeat asked for, keyed by the full
/// name of the case.
std::map<std::string, std::string> missing_repetition_messages(const RunRequest& request,
                                                               const RunResult& run);

/// Returns a result that stands in for a case that should have run but has no result. The result is an
/// infrastructure error with `message`.
CaseResult placeholder_for_missing_result(const std::string& full_name, const std::string& message,
                                          TimePoint at);

}  // namespace o2lab
