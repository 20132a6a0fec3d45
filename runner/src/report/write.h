// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the report files of a case or a run to the run directory.
#pragma once

#include <vector>

#include "base/fd.h"
#include "judge/result.h"
#include "report/case_events.h"
#include "report/extras.h"

namespace o2lab {

/// Creates the directory of the case (CaseResult::folder()) and writes verdict.json and timing.json to it.
/// Throws an infra error.
void write_case_reports(const CaseResult& result, const fs::path& run_dir);

/// Writes run.json, results.json, results.ktap, junit.xml and index.html. A large run also gets cases-N.html.
/// If a file cannot be written, writes the others and then throws an infra error that names all failed files.
/// `parts` comes from split_events(). `extras` is completed by read_case_files().
void write_run_reports(const RunResult& run, const std::vector<CaseEvents>& parts, const fs::path& run_dir,
                       ReportExtras extras = {});

}  // namespace o2lab
