// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the results that the parts of a merged run should have and do not.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/journal.h"

namespace o2lab {

/// A case that one of the parts must have.
struct ExpectedCase {
  std::string leg;
  std::string name;
  std::optional<int> shard = {};  ///< shard that should have run it, if that is known
};

/// Returns the cases that a run and the other shards of the same command should have run.
std::vector<ExpectedCase> requested_cases(const RunRequest& request, const std::string& leg);

/// Returns a message for each case, by full name, that has results for some of its rounds but not for all.
std::map<std::string, std::string> lost_rounds(const RunRequest& request, const RunResult& run);

/// Returns the result that stands in for lost ones: an error with the message `why`.
CaseResult lost_case(const std::string& full_name, const std::string& why, TimePoint at);

}  // namespace o2lab
