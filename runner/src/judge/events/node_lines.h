// SPDX-License-Identifier: GPL-2.0-or-later
// Extracts from the events of a case what the kernels and the cluster daemons have logged.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

struct NodeLine {
  TimePoint at;
  int node = 0;
  std::string program;  ///< "kernel", "console" for other text on the console, or the name of a daemon
  std::string text;     ///< without the guest's time stamp
};

/// True for the lines that the lab itself causes: complaints about emulated timers and about the debugfs
/// files that the audits read, and the greeting of a node's init. A reader would take them for a clue.
bool is_noise_of_lab(std::string_view console_line);

/// Returns the lines in the order of the events, without that noise.
std::vector<NodeLine> node_lines(const std::vector<Event>& events);

}  // namespace o2lab
