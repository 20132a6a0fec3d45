// SPDX-License-Identifier: GPL-2.0-or-later
// Defines how each event is displayed in a timeline: its mark, its label and its lane.
#pragma once

#include <string>

#include "base/event_log.h"

namespace o2lab {

/// The symbol of an event in the timeline. Hidden events are left out to keep the timeline readable.
enum class TimelineSymbol { hidden, step, fault, bad, good, info };

/// Returns the symbol that represents an event in the timeline. The symbol comes from the table of display
/// rules. For an event without a rule, keywords in the event's kind, such as "panic", determine the symbol.
TimelineSymbol timeline_symbol_of(const Event& event);

/// Returns a short description of an event: the label from its display rule, the text of a step, or else its
/// kind and most important field.
std::string label_of(const Event& event);

/// Returns the name of the timeline lane (horizontal band) in which an event is drawn: "nodeN", "network",
/// "disk" or "case".
std::string timeline_lane_of(const Event& event);

}  // namespace o2lab
