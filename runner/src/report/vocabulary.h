// SPDX-License-Identifier: GPL-2.0-or-later
// Defines how each event is displayed in a timeline: its mark, its label and its lane.
#pragma once

#include <string>

#include "base/event_log.h"

namespace o2lab {

/// The symbol of an event in the timeline. Hidden events are left out to keep the timeline readable.
enum class Mark { hidden, step, fault, bad, good, info };

/// Returns the mark from the event's display rule. For an event without a rule, keywords in its kind decide.
Mark mark_of(const Event& event);

/// Returns a short description of an event: the label from its display rule, the text of a step, or else its
/// kind and most important field.
std::string label_of(const Event& event);

/// Lane in which an event is drawn: "node2", "wire", "disk" or "case".
std::string lane_of(const Event& event);

}  // namespace o2lab
