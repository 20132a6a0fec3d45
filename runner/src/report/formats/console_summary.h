// SPDX-License-Identifier: GPL-2.0-or-later
// The summary that a run prints to the terminal at its end.
#pragma once

#include <string>

#include "base/fd.h"
#include "judge/result.h"
#include "report/formats/terminal_text.h"

namespace o2lab {

/// Returns the slowest cases, the skips grouped by reason, and each failure with its reason and the path to
/// inspect. The last line is summary_line().
std::string console_summary(const RunResult& run, const fs::path& run_dir, const Terminal& terminal = {});

}  // namespace o2lab
