// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "report/case_events.h"
#include "report/history.h"
#include "report/journal.h"
#include "report/legs.h"
#include "report/lost_cases.h"

namespace o2lab {

/// File in the directory of a merged run part; holds the id of the run that it was merged into.
inline constexpr const char* kMergedName = "merged.json";

/// A run to merge: a shard, a leg, or both.
struct MergePart {
  fs::path dir;
  RunResult run;              ///< with the finished cases
  RunRequest asked;           ///< empty if an older version made the run, without progress.jsonl
  EventIndex events;          ///< on the clock of the run
  std::string merged_before;  ///< id of the run that it was already merged into; empty if none
};

/// Reads a finished or unfinished run directory. Throws an input error if it holds no run or a merged one.
MergePart read_part(const fs::path& dir);

struct MergedRun {
  RunResult run;
  EventIndex events;
  /// Folders of the cases: current path, and name in the new run directory.
  std::vector<std::pair<fs::path, fs::path>> folders;
  std::vector<std::string> lost;  ///< cases that should have run but did not, one line each
};

/// Merges runs into one, on the clock of the one that started first. Parts belong to the same leg if they
/// name the same leg or, without a name, have the same kernel and topology. Each leg may have a case only
/// once. Lost cases and rounds get the verdict error; they and unfinished parts make the merged run
/// unfinished. `expected`: all planned cases in order; empty: the cases that the parts were asked to run.
/// Throws an input error if a part is given twice or if two parts of a leg have the same cases.
MergedRun merge_runs(const std::vector<MergePart>& parts, const std::vector<ExpectedCase>& expected = {});

/// Writes verdict.json and timing.json of each case to its folder below `run_dir`, with the paths that are
/// valid there. Timestamps use the clock of the other files in that folder. Replaces the files, so that hard
/// links to the originals are not modified.
void write_merged_verdicts(const RunResult& run, const fs::path& run_dir);

/// Stores a merged run in the history. A stored run has one kernel, so each leg becomes a run of its own:
/// "ID", or "ID-LEG" if there are several. Deletes the runs `replaces` in the same transaction. Returns false
/// if everything was there already.
bool add_merged(RunHistory& history, const RunResult& run, const fs::path& run_dir,
                const std::vector<CaseEvents>& parts, const std::vector<std::string>& replaces = {});

}  // namespace o2lab
