// SPDX-License-Identifier: GPL-2.0-or-later
// The events that only serve the log of a case. Unlike those of event_types.h, they are not part of the case
// API.
#pragma once

#include "base/event_types.h"

namespace o2lab::event_type {

/// A daemon on the node has logged a line.
inline constexpr EventType kSyslogLine{event_source::kTrace, "syslog"};
/// The end of the output of the command that has failed a script.
inline constexpr EventType kFailedCommandOutput{event_source::kCase, "output"};
/// The body of the case has ended. What follows is the lab's own work.
inline constexpr EventType kAuditsStarted{event_source::kCase, "audits"};

}  // namespace o2lab::event_type
