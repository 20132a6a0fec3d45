// SPDX-License-Identifier: GPL-2.0-or-later
// Collects what explains the first finding of a failed case, so that every report can quote it.
#pragma once

#include <vector>

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// Appends remarks to the messages of a failed case: the line of its script, story_of_failure(), and the
/// blocked tasks after a timeout. Remarks are not matched by patterns, and do not identify a failure. See
/// is_evidence(). `events` are those of the case, sorted by time.
void add_failure_evidence(CaseResult& result, const std::vector<Event>& events, const fs::path& case_dir);

}  // namespace o2lab
