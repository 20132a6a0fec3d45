// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <vector>

#include "base/fd.h"
#include "judge/result.h"
#include "report/case_events.h"
#include "report/extras.h"

namespace o2lab {

/// Writes verdict.json and timing.json to the folder of the case (CaseResult::folder()), which it creates.
/// Throws an infra error.
void write_case_reports(const CaseResult& result, const fs::path& run_dir);

/// Writes run.json, results.json, results.ktap, junit.xml and index.html of a run, and cases-N.html of a
/// large one. If a file cannot be written, writes the others and then throws an infra error that names all
/// that failed. `parts`: from split_events(); `extras`: files of the cases are added.
void write_run_reports(const RunResult& run, const std::vector<CaseEvents>& parts, const fs::path& run_dir,
                       ReportExtras extras = {});

}  // namespace o2lab
