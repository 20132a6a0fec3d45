// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises the messages of o2dlm, fs/dlm, OCFS2 and GFS2 about members, lock recovery and journal replay.
#pragma once

#include <optional>
#include <string_view>

#include "incident/failover_event.h"

namespace o2lab {

/// `line` may have any prefix. The caller sets the observer, the time and the text of the result.
std::optional<FailoverEvent> parse_recovery_message(std::string_view line);

}  // namespace o2lab
