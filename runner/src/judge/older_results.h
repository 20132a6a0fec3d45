// SPDX-License-Identifier: GPL-2.0-or-later
// Reconstructs structured findings from the results of earlier releases, which stored only message texts.
#pragma once

#include <vector>

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// Returns the findings of a failed case. Runs stored by older versions have only message texts, without
/// fields; this function derives the fields from the texts. `events`: the events of the case.
std::vector<Finding> findings_of(const CaseResult& result, const std::vector<Event>& events = {});

}  // namespace o2lab
