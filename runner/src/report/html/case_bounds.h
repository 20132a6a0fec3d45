// SPDX-License-Identifier: GPL-2.0-or-later
// The time bounds of a case, for the HTML report: when nodes had to die, which bounds were missed and where
// they come from, and the point from which the report counts the times of the case.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// Returns findings_of(), with the node and the time of each death. If a death interrupts a wait, the result
/// stores only the text of its finding, as a failed check at the time when the case ended.
std::vector<Finding> findings_with_dated_deaths(const CaseResult& result, const std::vector<Event>& events);

/// The period in which a case expects a node to die.
struct DeathWindow {
  std::vector<int> nodes;  ///< one of these nodes has to die
  std::string cause;
  TimePoint since;  ///< `earliest` and `latest` count from this time
  Duration earliest{}, latest{};
  std::optional<TimePoint> died_at = {};
  int node = 0;                ///< the node that died, or else the first of `nodes`
  bool missed = false;         ///< the verdict is that the node died too early, too late or not at all
  std::set<unsigned> hz = {};  ///< CONFIG_HZ of the kernels, which determines the timer slack
  const Interval* interval = nullptr;  ///< the measurement in CaseResult::intervals, if there is one

  bool died_early() const { return died_at && *died_at < since + earliest; }
  /// Returns the end of the window that the node missed.
  TimePoint missed_bound() const { return since + (died_early() ? earliest : latest); }
};

/// Returns the windows in the order in which the case set them. `events` are the events of the case.
std::vector<DeathWindow> death_windows(const CaseResult& result, const std::vector<Event>& events);

/// The point from which the HTML report counts all times of one case.
struct TimeOrigin {
  TimePoint at;
  std::string description;  ///< completes the sentence "0 s is …"
  /// Formats a time such as "+12.3 s".
  std::string text(TimePoint time, int digits = 1) const;
};

/// Returns the start of the first missed death window, or else of the first window, or else of the case.
/// Messages count the time of a death from the start of its window, so they then agree with the timeline.
TimeOrigin time_origin(const CaseResult& result, const std::vector<Event>& events);

/// Returns a text such as "too late by 4.90 s", or an empty string if the interval is within its bounds.
std::string interval_error(const Interval& interval);

struct MissedBound {
  std::string text;   ///< the bound, and how far it was missed
  std::string basis;  ///< where the bound comes from
};
std::vector<MissedBound> missed_bounds(const CaseResult& result, const std::vector<Event>& events);

}  // namespace o2lab
