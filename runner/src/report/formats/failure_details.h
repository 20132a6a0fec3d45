// SPDX-License-Identifier: GPL-2.0-or-later
// The lines that the terminal and summary.md show below the headline of a failed case. CI systems often keep
// nothing else of a run.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// Describes the failures of one run. A kernel report is quoted only for the first case that has it.
class FailureDetails {
 public:
  std::vector<std::string> lines_of(const CaseResult& result);
  /// Returns lines_of() as a code block that continues an item of a Markdown list.
  std::string markdown_of(const CaseResult& result);

 private:
  std::set<std::string> quoted_report_titles_;
};

}  // namespace o2lab
