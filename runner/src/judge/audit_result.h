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
  std::string name;  ///< name of the audit, in snake_case
  Outcome outcome = Outcome::pass;
  std::string looked_at;              ///< what was checked: "812 writes of 3 nodes, 1 recovery"
  std::vector<std::string> findings;  ///< the problems that the audit found, one per element
  Duration took{};
  /// When each problem began, in the order of `findings`. A finding without an entry is dated to the start of
  /// the audit. Stored in the timeline, not in verdict.json.
  std::vector<TimePoint> wrong_since = {};
  /// The numbers of the nodes involved in each finding, in the order of `findings`. Trailing findings may
  /// have no entry.
  std::vector<std::vector<int>> finding_nodes = {};
  /// True if the last entry of `findings` only reports that the audit timed out. This field is not written to
  /// verdict.json.
  bool timed_out = false;
  /// Describes logs or events that the audit needed but did not have. The summary of the run prints the text
  /// as a warning. This field is not written to verdict.json.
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
