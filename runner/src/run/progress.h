// SPDX-License-Identifier: GPL-2.0-or-later
// The lines that tell how far a run has come.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "report/formats/terminal_text.h"

namespace o2lab {

struct Progress {
  int finished = 0;
  std::optional<int> total = {};  ///< empty if the number of trials depends on their results
  std::optional<Duration> time_left = {};
};

struct RunningTrial {
  std::string name;
  Duration elapsed{}, expected{};
};

/// Returns "2/10 done, 1 FAILED, about 3 min left: Suite.Case 42 s, …". The times of the running trials stand
/// in for a missing estimate. Without a total, the estimate is only for them.
std::string progress_line(const Progress& progress, int failed, const std::vector<RunningTrial>& running);

/// Returns "[ 2/10] FAIL   12.30 s  Suite.Case". A log also gets the estimate, which a terminal has in its
/// status line.
std::string finished_case_line(const Progress& progress, const CaseResult& result, const Terminal& terminal);

}  // namespace o2lab
