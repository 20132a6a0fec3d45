// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the report files of a case or a run to the run directory.
#pragma once

#include <vector>

#include "base/fd.h"
#include "judge/result.h"
#include "report/events/case_events.h"
#include "report/html/extras.h"

namespace o2lab {

/// Creates the directory of the case (CaseResult::folder()) and writes verdict.json and timing.json to it.
/// Throws ErrorKind::infra if that fails.
void write_case_reports(const CaseResult& result, const fs::path& run_dir);

/// Writes run.json, results.json, results.ktap, junit.xml, summary.md and index.html. A large run also gets
/// cases-N.html. If a file cannot be written, writes the other files and then throws ErrorKind::infra, naming
/// all files that failed. `case_events` comes from split_events_by_case(). The heartbeat writes, the console
/// logs and the result of `o2lab try` are added to `extras` here.
void write_run_reports(const RunResult& run, const std::vector<CaseEvents>& case_events,
                       const fs::path& run_dir, ReportExtras extras = {});

}  // namespace o2lab
