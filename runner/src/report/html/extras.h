// SPDX-License-Identifier: GPL-2.0-or-later
// Data that the HTML report needs in addition to the results: earlier runs, heartbeat writes and console
// logs.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"
#include "report/events/case_events.h"
#include "stats/stored_case.h"

namespace o2lab {

/// Earlier results, for comparison in the report of a new run.
struct EarlierResults {
  /// The numbers of passed, failed and skipped cases in an earlier run. Only cases that are also in the new
  /// run are counted.
  struct Run {
    std::string id;
    std::string started;  ///< wall time, "2026-11-22T15:50:03.123Z"
    int passed = 0;
    int failed = 0;
    int skipped = 0;
  };
  std::vector<Run> runs;  ///< earlier runs with at least half of the new run's cases, oldest first
  /// The earlier verdicts of each case as a string with one letter per result, oldest first: 'p' (pass), 'f'
  /// (fail), 'e' (error) or 's' (skip).
  std::map<CaseKey, std::string> verdict_letters_by_case;
  /// The earlier durations of failover phases, by case and phase_interval_name().
  std::multimap<std::pair<CaseKey, std::string>, double> phase_seconds;
};

/// The result of `o2lab try`, from the run's try.json.
struct PatchTestSummary {
  std::string text;  ///< the same text as in answer.txt
  int exit_code = 0;
  size_t patch_count = 1;
};

/// Additional data for the HTML report of a run.
struct ReportExtras {
  std::string extra_section_html;  ///< HTML to insert before the cases
  EarlierResults earlier_results;
  /// The times of each node's heartbeat writes, keyed by case directory and node.
  std::map<std::string, std::map<int, std::vector<TimePoint>>> heartbeats;
  /// The console log of each node, keyed by case directory and node. Only failed cases have an entry.
  std::map<std::string, std::map<int, fs::path>> console_log_paths = {};
  std::optional<PatchTestSummary> patch_test = {};
};

/// Fills in `extras` from the case directories: the heartbeat writes of every case (heartbeat.json), and the
/// paths of the console logs of failed cases.
void collect_heartbeats_and_console_logs(const RunResult& run, const fs::path& run_dir, ReportExtras& extras);

/// Returns nullopt unless `o2lab try` made the run.
std::optional<PatchTestSummary> read_patch_test_summary(const fs::path& run_dir);

}  // namespace o2lab
