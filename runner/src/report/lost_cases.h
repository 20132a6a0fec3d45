// SPDX-License-Identifier: GPL-2.0-or-later
// Finds lost results: cases or rounds that should have run, but that no part of a merged run contains.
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

/// Returns a message for each case that has results for only some of its rounds, keyed by the full name of
/// the case.
std::map<std::string, std::string> lost_rounds(const RunRequest& request, const RunResult& run);

/// Returns the placeholder for a lost result: an infrastructure error with `message`.
CaseResult lost_case(const std::string& full_name, const std::string& message, TimePoint at);

}  // namespace o2lab
