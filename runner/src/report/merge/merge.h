// SPDX-License-Identifier: GPL-2.0-or-later
// Combines several runs into one run, for `o2lab merge`. The runs may be shards of one set of cases, or may
// use different kernels and topologies.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "report/events/case_events.h"
#include "report/journal.h"
#include "report/merge/legs.h"
#include "report/merge/lost_cases.h"

namespace o2lab {

/// The file that `o2lab merge` writes into each input run directory. The file holds the ID of the merged run.
inline constexpr const char* kMergedMarkerFileName = "merged.json";

/// One of the run directories given to `o2lab merge`, with its results and events.
struct MergeInput {
  fs::path dir;
  RunResult run;                       ///< includes only the cases that finished
  RunRequest request;                  ///< how the run was started; empty for old runs without progress.jsonl
  EventIndex events;                   ///< timestamps use the monotonic clock of this input run
  std::string previous_merged_run_id;  ///< ID of an earlier merged run that contains this run; empty if none
};

/// Reads a finished or unfinished run directory as input for a merge. Throws ErrorKind::input if the
/// directory holds no run, or holds a run that is itself a merged run.
MergeInput read_merge_input(const fs::path& dir);

struct MergedRun {
  RunResult run;
  EventIndex events;
  /// The case directories to copy: the current path, and the name in the new run directory.
  std::vector<std::pair<fs::path, fs::path>> case_dirs_to_copy;
  std::vector<std::string>
      missing_result_messages;  ///< one message for each case that lacks an expected result
};

/// Merges runs into one. Timestamps are converted to the clock of the run that started first. Runs are
/// grouped into legs by the leg name from the nightly plan or, without a plan, by kernel and topology.
/// `expected` lists all planned cases in order; if it is empty, the cases that the runs selected are
/// expected. An expected case or repetition without a result gets the verdict error. A missing result or an
/// unfinished input run marks the merged run as unfinished. Throws ErrorKind::input if a run is given twice,
/// or if two runs of one leg contain the same case.
MergedRun merge_runs(const std::vector<MergeInput>& parts, const std::vector<ExpectedCase>& expected = {});

/// Rewrites verdict.json and timing.json in each case directory of the merged run, so that the artefact paths
/// in them point into `run_dir`. The timestamps are converted back to the clock that the other files of the
/// case use. The two files are replaced rather than overwritten in place, because they may be hard links to
/// the files of an input run.
void write_merged_verdicts(const RunResult& run, const fs::path& run_dir);

}  // namespace o2lab
