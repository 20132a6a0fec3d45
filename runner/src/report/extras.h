// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"
#include "report/case_events.h"
#include "stats/stored_case.h"

namespace o2lab {

/// Earlier results, for comparison in the report of a new run.
struct Past {
  /// Results of an earlier run, only for cases that the new run has, too.
  struct Run {
    std::string id;
    std::string started;  ///< wall time, "2026-11-22T15:50:03.123Z"
    int passed = 0;
    int failed = 0;
    int skipped = 0;
  };
  std::vector<Run> runs;                    ///< runs with at least half of the cases, oldest first
  std::map<CaseKey, std::string> verdicts;  ///< one letter per run, oldest first: p, f, e, s
  std::vector<Timing> times;                ///< reaction times of these cases in earlier runs
};

/// Additional data for the page of a run.
struct ReportExtras {
  std::string section;  ///< HTML to insert before the cases
  Past past;
  /// Heartbeat writes of each node, by folder of the case.
  std::map<std::string, std::map<int, std::vector<TimePoint>>> beats;
  /// Console file of each node, by folder; only of failed cases.
  std::map<std::string, std::map<int, fs::path>> consoles = {};
};

/// Reads the heartbeat.json of all cases and finds the consoles of failed ones.
void read_case_files(const RunResult& run, const fs::path& run_dir, ReportExtras& extras);

}  // namespace o2lab
