// SPDX-License-Identifier: GPL-2.0-or-later
// Derives time spans (node alive, fault in force, recovery) and failover times from the events of a case.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

/// Moves each guest trace event to the host time at which it happened instead of when it arrived, and sorts
/// by time. Uses the guest_clock event that each incarnation leaves at its end (console/guest_clock.h). Moved
/// events get the field error_ns; without a clock, an event keeps its arrival time and has no error_ns.
std::vector<Event> on_host_clock(std::vector<Event> events);

/// A period in the timeline of a case.
struct Span {
  enum class Kind {
    alive,      ///< from power-on to the end of QEMU
    member,     ///< `node` sees `peer` up
    connected,  ///< `node` has an o2net connection to `peer`
    recovery,   ///< `node` replays a journal or recovers a lock domain
    fault,      ///< an injected fault is in force
    expected,   ///< `node` is expected to die within this span
  };
  Kind kind = Kind::alive;
  int node = 0;  ///< 0: no particular node
  int peer = 0;
  TimePoint from;
  TimePoint to;
  bool open = false;   ///< not ended by the end of the timeline
  std::string label;   ///< "disk hangs: shared0"
  std::string source;  ///< source of the event that began it: disk, fault, …
};

/// Finds the spans between `from` and `to` in the timeline of one lab, ordered by start. The event that ends
/// a fault closes the span with the same node and fields, or else the span of that kind that began last.
std::vector<Span> spans_of(const std::vector<Event>& events, TimePoint from, TimePoint to);

/// How long the cluster took to handle the death of a node, measured from the death.
struct DeathTimes {
  int node = 0;
  std::string cause;  ///< name_of(Cause)
  TimePoint at;
  /// For a death by fencing: time from the fault that caused it to the death.
  std::optional<Duration> since_fault;
  std::optional<Duration> detected;  ///< until the first survivor saw it down
  /// Until the end of the last journal replay or domain recovery that began within 60 s.
  std::optional<Duration> recovered;
};

/// Deaths during the case, without the power-off at its end.
std::vector<DeathTimes> deaths_of(const std::vector<Event>& events, TimePoint from, TimePoint to);

}  // namespace o2lab
