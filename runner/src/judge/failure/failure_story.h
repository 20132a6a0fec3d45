// SPDX-License-Identifier: GPL-2.0-or-later
// Lists what led to a failure: the last commands on the nodes with their output, the faults, the expected
// deaths, and what the nodes logged.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// Returns the lines in the order of the events. Each starts with the seconds from `failed_at`, the time of
/// the first finding. What `headline` already says is left out. `events` are sorted by time.
std::vector<std::string> story_of_failure(const CaseResult& result, const std::vector<Event>& events,
                                          TimePoint failed_at, const std::string& headline);

/// Returns whether `text` has the start of `command`, however either of them is quoted for a shell.
bool quotes_command(std::string_view text, std::string_view command);

}  // namespace o2lab
