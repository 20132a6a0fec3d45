// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the directory of a merged run, for `o2lab merge` and `o2lab nightly --export`.
#pragma once

#include "report/merge/merge.h"

namespace o2lab {

/// Call it before the parts are read, because the event files of all parts stay open during a merge.
void raise_open_file_limit();

/// Replaces `dir` by the cases and the events of the run. Returns the events of each case, for the reports.
std::vector<CaseEvents> write_merged_cases(MergedRun& merged, const fs::path& dir);

}  // namespace o2lab
