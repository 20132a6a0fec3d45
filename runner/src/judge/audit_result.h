// SPDX-License-Identifier: GPL-2.0-or-later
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
    expected,  ///< it found only what the case expects
    skip,      ///< it could not run; `looked_at` says why
  };
  std::string name;  ///< snake_case
  Outcome outcome = Outcome::pass;
  std::string looked_at;              ///< what was checked: "812 writes of 3 nodes, 1 recovery"
  std::vector<std::string> findings;  ///< one problem each
  Duration took{};
  /// When each finding went wrong, in the order of `findings`; for findings without an entry, the start of
  /// the audit. Stored in the timeline, not in verdict.json.
  std::vector<TimePoint> wrong_since = {};
  /// Nodes involved in each finding, in the order of `findings`; may be shorter.
  std::vector<std::vector<int>> finding_nodes = {};
  /// The last finding only says that time ran out. Not stored.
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
