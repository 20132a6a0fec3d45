// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <set>
#include <vector>

#include "workload/operation_log_check.h"

namespace o2lab {

/// Operations per thread whose reports a power cut may swallow: a thread pauses 20 ms between two, and its
/// output takes some 100 ms over SSH on a busy host.
constexpr int64_t kUnheard = 8;

/// The part of check_history() about blocks that all threads write without a lock: who has seen a write
/// replaced must never see it again, and only whole blocks.
void check_races(const std::vector<HistoryOp>& ops, const std::map<int, HistoryState>& states,
                 const std::set<int>& broken_off, std::vector<HistoryViolation>& out);

}  // namespace o2lab
