// SPDX-License-Identifier: GPL-2.0-or-later
// Extracts from the events of a case the commands that have run on the nodes.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

struct LoggedCommand {
  std::set<int> nodes;
  std::string command;
  TimePoint started, ended;
  std::optional<int> exit_code;     ///< empty if the command did not end by itself
  std::vector<std::string> output;  ///< see OutputTail::lines()
  int times = 1;                    ///< how often it ran in a row; the other fields describe the last time
};

/// Returns the commands in the order of their start. A command appears once if one step polls it, or if it
/// has the same outcome several times in a row or on several nodes. What the lab itself runs during a step of
/// a script is left out. `events` are sorted by time.
std::vector<LoggedCommand> commands_started_between(const std::vector<Event>& events, TimePoint from,
                                                    TimePoint to);

/// True for the advice that mount and the GNU tools print after their error message.
bool is_advice_after_error(const std::string& line);

}  // namespace o2lab
