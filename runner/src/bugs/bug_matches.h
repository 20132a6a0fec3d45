// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the known bugs that a failed case has met.
#pragma once

#include "bugs/bug.h"

namespace o2lab {

struct BugMatch {
  const Bug* bug;
  Symptom symptom;
};

/// Returns each symptom of `bugs` that applies to the case and occurs in its result.
std::vector<BugMatch> match_bugs(const std::vector<Bug>& bugs, const CaseResult& result,
                                 const fs::path& run_dir);

std::vector<Symptom> symptoms_of(const std::vector<BugMatch>& matches);

/// Returns the bug whose race has ended this attempt, or null. It is also null if the attempt has a finding
/// that cannot follow from the race, because a retry would discard that evidence.
const Bug* match_known_race(const std::vector<Bug>& bugs, const CaseResult& result, const fs::path& run_dir);

/// Returns whether the case fails in every run on a kernel that has the bug.
bool always_reproduces(const Bug& bug, const CaseResult& result);

}  // namespace o2lab
