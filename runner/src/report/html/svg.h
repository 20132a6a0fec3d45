// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the SVG graphics of a case in the HTML report: interval bars and the timeline.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/events/timeline.h"
#include "judge/result.h"
#include "report/events/event_display.h"
#include "report/html/case_bounds.h"
#include "report/html/case_summary.h"

namespace o2lab {

/// Draws the measured time as a bar over a band that shows the allowed range. Each interval has its own
/// scale, which starts at 0. The colours come from the report's style sheet.
std::string interval_svg(const Interval& interval);

/// Selects at most `limit` events of a case for the timeline, oldest first. If there are more, informational
/// events are dropped first, and faults and failures last.
std::vector<Event> timeline_events(const CaseResult& result, const std::vector<Event>& events,
                                   size_t limit = 180);

/// A command that has run on a node.
struct CommandBar {
  int node = 0;
  TimePoint from, to;
  std::string label;
};

/// Returns the commands that have ended since the body of the case started. Of more than `limit`, the longest
/// are kept.
std::vector<CommandBar> command_bars(const std::vector<Event>& events, size_t limit);

/// Data for the timeline of one case.
struct TimelineData {
  TimeOrigin origin;
  std::vector<Event> shown_events;  ///< the events to draw, selected by timeline_events()
  std::vector<KeyEvent> key_events;
  std::vector<Span> state_spans;
  std::vector<DeathWindow> death_windows;
  std::map<int, std::vector<TimePoint>> heartbeats;  ///< heartbeat writes that reached the disk, by node
  std::vector<CommandBar> commands = {};
};

/// Draws the timeline of a case as one line of text. The timeline has lanes for the case, each node, the
/// network, the disk and the phases of failovers. The key events are labelled above them. A node's lane also
/// shows its heartbeat writes. One thin row per peer shows when the node saw that peer as up and was
/// connected to it. Horizontal positions are percentages, so the timeline fits any window without shrinking
/// its text. The names of the lanes are drawn to the left of the element. Returns an empty string if there
/// are no events.
std::string timeline_svg(const CaseResult& result, const TimelineData& view);

/// Returns the SVG <defs> element with the shapes of the timeline's event symbols. Each HTML page must
/// include it once.
std::string timeline_svg_symbol_defs();

}  // namespace o2lab
