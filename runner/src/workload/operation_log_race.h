// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the blocks that all threads of the recorded workload write without a lock.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "workload/operation_log_check.h"

namespace o2lab {

/// The number of operations per thread whose reports a power cut may lose. A thread pauses 20 ms between
/// operations, and its output takes about 100 ms over SSH on a busy host.
constexpr int64_t kMaxUnreportedOps = 8;

/// Checks the blocks that all threads write without a lock, for check_history(). A thread that has seen a
/// write overwritten must never read that write again, and must never read a partly written block.
void check_unlocked_block_accesses(const std::vector<HistoryOp>& ops,
                                   const std::map<int, HistoryState>& states, const std::set<int>& dead_nodes,
                                   std::vector<HistoryViolation>& out);

}  // namespace o2lab
