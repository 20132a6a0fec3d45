// SPDX-License-Identifier: GPL-2.0-or-later
// Derives time spans (node alive, fault in force, recovery) from the events of a case.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

/// Changes the time of each guest trace event from its arrival on the host to the host time at which it
/// happened, and sorts the events by time. The conversion uses the guest_clock event that is logged at the
/// end of each boot of a node (console/guest_clock.h). Converted events get the field error_ns with the
/// uncertainty. Without a guest_clock event, an event keeps its arrival time and has no error_ns.
std::vector<Event> convert_event_times_to_host_clock(std::vector<Event> events);

/// Returns the uncertainty of the event's time stamp, or zero if it is unknown.
Duration timestamp_uncertainty_of(const Event& event);

/// A period in the timeline of a case.
struct Span {
  enum class Kind {
    alive,      ///< `node` is running, from its power-on until its QEMU process exits
    member,     ///< `node` considers `peer` a live cluster member
    connected,  ///< `node` has an o2net connection to `peer`
    recovery,   ///< `node` replays a journal or recovers a lock domain
    fault,      ///< an injected fault is in force
  };
  Kind kind = Kind::alive;
  int node = 0;  ///< the node that the span concerns; 0 if it concerns no particular node
  int peer = 0;
  TimePoint from;
  TimePoint to;
  bool still_in_progress = false;  ///< true if no event has ended the span
  std::string label;               ///< text to display, such as "disk hangs: shared0"
  std::string event_source;        ///< source of the event that started the span, such as "disk" or "fault"
};

/// Finds the spans between `from` and `to` in the timeline of one lab, ordered by start. The event that ends
/// a fault closes the span with the same node and fields, or else the span of that kind that began last.
std::vector<Span> build_time_spans(const std::vector<Event>& events, TimePoint from, TimePoint to);

/// Returns whether the event tells a node that its fence of `event.node` has succeeded.
bool confirms_fence(const Event& event);

}  // namespace o2lab
