// SPDX-License-Identifier: GPL-2.0-or-later
// Combines several runs (shards or legs) into one run, for `o2lab merge`.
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

/// The file that `o2lab merge` writes to the directory of each part. It holds the ID of the merged run.
inline constexpr const char* kMergedFileName = "merged.json";

/// A run to merge: a shard, a leg, or both.
struct MergePart {
  fs::path dir;
  RunResult run;              ///< includes only the cases that finished
  RunRequest asked;           ///< empty if an older version made the run, without progress.jsonl
  EventIndex events;          ///< on the clock of the run
  std::string merged_before;  ///< id of the run that it was already merged into; empty if none
};

/// Reads a finished or unfinished run directory. Throws an input error if it holds no run or a merged one.
MergePart read_part(const fs::path& dir);

struct MergedRun {
  RunResult run;
  EventIndex events;
  /// The case directories to copy: the current path, and the name in the new run directory.
  std::vector<std::pair<fs::path, fs::path>> folders;
  std::vector<std::string> lost;  ///< cases that should have run but did not, one line each
};

/// Merges runs into one, on the clock of the run that started first. Parts belong to the same leg if they
/// name the same leg or, without a name, have the same kernel and topology. Lost cases and rounds get the
/// verdict error. Lost results and unfinished parts make the merged run unfinished. `expected` lists all
/// planned cases in order; if it is empty, the cases that the parts selected are expected. Throws an input
/// error if a part is given twice or if two parts of a leg have the same case.
MergedRun merge_runs(const std::vector<MergePart>& parts, const std::vector<ExpectedCase>& expected = {});

/// Writes verdict.json and timing.json of each case to its directory below `run_dir`, with the paths that are
/// valid there. Timestamps use the clock of the other files in that directory. The files are replaced rather
/// than overwritten, because they may be hard links to the originals.
void write_merged_verdicts(const RunResult& run, const fs::path& run_dir);

/// Stores a merged run in the history. A stored run has one kernel, so each leg becomes a run of its own:
/// "ID", or "ID-LEG" if there are several. Deletes the runs `replaces` in the same transaction. Returns false
/// if everything was there already.
bool add_merged(RunHistory& history, const RunResult& run, const fs::path& run_dir,
                const std::vector<CaseEvents>& parts, const std::vector<std::string>& replaces = {});

}  // namespace o2lab
