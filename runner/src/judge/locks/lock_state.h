// SPDX-License-Identifier: GPL-2.0-or-later
// Saves the state of the cluster locks on each node after a failure, for diagnosis.
#pragma once

#include <map>
#include <string>

#include "stack/stack.h"

namespace o2lab {

/// Returns the shell script that prints the lock state of a node. The script reads all files in parallel,
/// with a total timeout of 5 s. For a file whose read blocks, it prints a note instead of the content.
std::string lock_state_script(const std::string& debugfs = "/sys/kernel/debug",
                              const StackRow& stack = stack_named("o2cb"));

/// Parses the output of lock_state_script(). Returns the names of the debugfs files whose read blocked, each
/// with the reason.
std::map<std::string, std::string> blocked_reads(const std::string& output);

/// Name of the file that save_lock_state() writes for a node.
std::string lock_state_file_name(int node);

/// Saves the lock state of each running node to `dir`: the output of the stack's state_script, and the kernel
/// stacks of tasks in uninterruptible sleep. Returns the parts that could not be saved, each with the reason;
/// a key is "node2.locks" or "node2.locks: o2net/stats". Never throws.
std::map<std::string, std::string> save_lock_state(Cluster& cluster, const fs::path& dir) noexcept;

}  // namespace o2lab
