// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <string>

#include "stack/stack.h"

namespace o2lab {

/// Returns the shell script that prints the lock state of a node. It reads each file separately, with a limit
/// of 5 s for all; a file that does not answer is reported in its place.
std::string lock_state_script(const std::string& debugfs = "/sys/kernel/debug",
                              const StackRow& stack = stack_named("o2cb"));

/// Parses the output of the script: names of the files that did not answer, with the reason.
std::map<std::string, std::string> missing_answers(const std::string& printed);

/// Name of the file that save_lock_state() writes for a node.
std::string lock_state_name(int node);

/// Saves the lock state of each running node to `dir` after a failure: StackRow::state_script
/// and the kernel stacks of
/// tasks in uninterruptible sleep. Returns what is missing, with the reason; the key is "node2.locks" or
/// "node2.locks: o2net/stats". Never throws.
std::map<std::string, std::string> save_lock_state(Cluster& cluster, const fs::path& dir) noexcept;

}  // namespace o2lab
