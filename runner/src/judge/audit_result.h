// SPDX-License-Identifier: GPL-2.0-or-later
// The result of one audit. Audits are the checks that run automatically at the end of every case.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"

namespace o2lab {

/// Result of one audit of a case; stored under its name in verdict.json.
struct AuditResult {
  enum class Outcome {
    pass,
    fail,
    expected,  ///< the audit found only problems that the case expects
    skip,      ///< the audit could not run; `looked_at` gives the reason
  };
  std::string name;  ///< snake_case
  Outcome outcome = Outcome::pass;
  std::string looked_at;              ///< what was checked: "812 writes of 3 nodes, 1 recovery"
  std::vector<std::string> findings;  ///< one problem each
  Duration took{};
  /// When each problem began, in the order of `findings`. A finding without an entry is dated to the start of
  /// the audit. Stored in the timeline, not in verdict.json.
  std::vector<TimePoint> wrong_since = {};
  /// Nodes involved in each finding, in the order of `findings`; may be shorter.
  std::vector<std::vector<int>> finding_nodes = {};
  /// True if the last finding is only the timeout of the audit. Not stored.
  bool timed_out = false;
  /// Evidence that the audit needed is missing, which the summary reports as a warning. Not stored.
  std::string missing_evidence = {};
  bool operator==(const AuditResult&) const = default;
};

inline const char* name_of(AuditResult::Outcome outcome) {
  switch (outcome) {
    case AuditResult::Outcome::pass:
      return "pass";
    case AuditResult::Outcome::fail:
      return "fail";
    case AuditResult::Outcome::expected:
      return "expected";
    case AuditResult::Outcome::skip:
      break;
  }
  return "skip";
}

}  // namespace o2lab
