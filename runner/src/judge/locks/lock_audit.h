// SPDX-License-Identifier: GPL-2.0-or-later
// Compares o2dlm's lock state between the nodes.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/node_numbers.h"
#include "base/wait.h"

namespace o2lab {

class Cluster;

inline constexpr const char* kEndlessRecovery = "endless recovery";

struct LockProblem {
  std::string kind = {};  ///< such as "two masters"
  std::string detail = {};
  auto operator<=>(const LockProblem&) const = default;  // NOLINT(modernize-use-nullptr): a false positive
  std::string text() const { return kind + ": " + detail; }
};

struct LockStateComparison {
  std::set<LockProblem> problems = {};
  size_t domains = 0, resources = 0;  ///< how many were compared
};

/// Each dump is the output of one node: dlm_state and locking_state of each domain, from debugfs. A domain is
/// left out unless its nodes agree that exactly they are its members.
LockStateComparison compare_lock_dumps(const std::vector<std::string>& dumps,
                                       const NodeNumbers& numbers = {});

/// Returns the problems that all comparisons until the deadline have in common. The dumps are not atomic, so
/// a single comparison may show a lock on its way between two nodes.
LockStateComparison lasting_lock_problems(Cluster& cluster, WaitHub& hub, Deadline until);

}  // namespace o2lab
