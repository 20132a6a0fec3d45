// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises the reports of known bugs that only lockdep detects. Such a report does not harm the node, so
// the case continues. Otherwise nearly every case would end early on an unpatched kernel with lockdep.
#pragma once

#include "bugs/bug.h"

namespace o2lab {

/// The metric of a case in which such a report has switched off lockdep on a node.
inline constexpr const char* kLockdepOffMetric = "lockdep_switched_off";

bool needs_lockdep(const Bug& bug);

/// Returns those of `bugs` whose reports do not fail the case. A bug's own reproducer must still fail.
std::vector<Bug> lockdep_bugs_tolerated_in(const std::string& case_name, std::vector<Bug> bugs);

/// Returns the bug that has a [[logged]] table for this kernel report, or null.
const Bug* bug_of_report(const std::vector<Bug>& bugs, const std::string& report_text);

}  // namespace o2lab
