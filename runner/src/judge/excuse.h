// SPDX-License-Identifier: GPL-2.0-or-later
// The reason why a failure does not count. Only the functions in this file write CaseResult::expected, which
// `make lint` checks.
#pragma once

#include <string>
#include <vector>

#include "judge/bug_effects.h"
#include "judge/result.h"

namespace o2lab {

struct Excuse {
  /// The kind decides how the history follows the failure (stats/excused_findings.cc).
  enum class Kind {
    known_bug,  ///< the records of `bugs` explain all findings
    accepted,   ///< an entry of an expected.toml matches, or the base fails too
    foreseen,   ///< a baseline or a suite lists the failure, or the command has provoked or tolerates it
  };
  Kind kind = Kind::foreseen;
  std::string text;                    ///< for the reports; not empty
  std::vector<std::string> bugs = {};  ///< IDs
};

/// Makes the failure in `result` an expected one.
inline void excuse_failure(CaseResult& result, const Excuse& excuse) {
  result.expected = excuse.text;
  if (excuse.kind == Excuse::Kind::accepted) result.add_metric(bug_effect::kAcceptedMetric, 1);
  for (const std::string& id : excuse.bugs) result.known_bugs[id] = bug_effect::kExcused;
}

/// Records that a case has passed, although `excuse` says that it fails. The caller fails the case.
inline void record_unused_excuse(CaseResult& result, const Excuse& excuse) {
  result.expected = excuse.text;
}

/// Returns the excuse of a result that has failed as expected.
inline Excuse excuse_of(const CaseResult& result) {
  Excuse out{.text = result.expected};
  for (const auto& [id, effect] : result.known_bugs)
    if (effect == bug_effect::kExcused) out.bugs.push_back(id);
  if (!out.bugs.empty()) out.kind = Excuse::Kind::known_bug;
  if (result.facts.contains(bug_effect::kAcceptedMetric)) out.kind = Excuse::Kind::accepted;
  return out;
}

}  // namespace o2lab
