// SPDX-License-Identifier: GPL-2.0-or-later
// Names the kernel functions in which a cluster hangs, from the stacks of its tasks.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace o2lab {

struct TaskStack {
  int node = 0;
  std::string name;
  std::vector<std::string> frames = {};  ///< function names, innermost first
};

/// Parses the sections "== task PID NAME" of a text such as nodeN.locks, each with the contents of
/// /proc/PID/stack. Heartbeat threads are omitted, because they wait for the disk all the time.
std::vector<TaskStack> parse_task_stacks(const std::string& text, int node);

/// Returns the functions in which the recovery threads are stuck. If these are idle, returns those in which
/// other tasks wait, in the lowest layer of the cluster's code that has any.
std::set<std::string> functions_of_hang(const std::vector<TaskStack>& tasks);

}  // namespace o2lab
