// SPDX-License-Identifier: GPL-2.0-or-later
// Data that the HTML report needs in addition to the results: earlier runs, heartbeat writes and console
// logs.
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
  /// The counts of an earlier run, restricted to cases that are also in the new run.
  struct Run {
    std::string id;
    std::string started;  ///< wall time, "2026-11-22T15:50:03.123Z"
    int passed = 0;
    int failed = 0;
    int skipped = 0;
  };
  std::vector<Run> runs;                    ///< runs with at least half of the cases, oldest first
  std::map<CaseKey, std::string> verdicts;  ///< one letter per run, oldest first: pass, fail, error, skip
  std::vector<Timing> times;                ///< reaction times of these cases in earlier runs
};

/// Additional data for the HTML report of a run.
struct ReportExtras {
  std::string section;  ///< HTML to insert before the cases
  Past past;
  /// The times of each node's heartbeat writes, keyed by case directory and node.
  std::map<std::string, std::map<int, std::vector<TimePoint>>> beats;
  /// The console log of each node, keyed by case directory and node. Only failed cases have an entry.
  std::map<std::string, std::map<int, fs::path>> consoles = {};
};

/// Reads the heartbeat.json of all cases and finds the consoles of failed ones.
void read_case_files(const RunResult& run, const fs::path& run_dir, ReportExtras& extras);

}  // namespace o2lab
