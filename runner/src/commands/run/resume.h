// SPDX-License-Identifier: GPL-2.0-or-later
// Implements `o2lab run --resume`, which continues an interrupted run from its journal.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "cli/run_arguments.h"
#include "report/journal.h"

namespace o2lab {

/// If `line` is `o2lab run --resume DIR`, replaces `line` by the command line that started that run. Also
/// restores the original working directory, GTEST_TOTAL_SHARDS, GTEST_SHARD_INDEX, and the GoogleTest filter
/// and repeat count. A --budget replaces the original one. Throws ErrorKind::input if there are other
/// arguments, or if there is nothing to resume.
void restore_resumed_command_line(CommandLine& line);

/// Returns the arguments, case names and kernel hashes of a run, which the journal stores for a later
/// --resume. Throws if the run's kernel or image is not built.
RunRequest make_run_request(const RunArguments& options);

/// The journal of an interrupted run, and the results of the cases that it had finished. The resumed run does
/// not repeat these cases.
struct ResumeState {
  Journal journal;
  std::vector<CaseResult> finished_results;
};
/// Loads the journal and the finished results of the run given by --resume. Throws ErrorKind::input if the
/// cases, the kernels or the image have changed since the run started.
ResumeState load_resume_state(const RunArguments& options);
/// Makes `result` continue the interrupted run in the journal `progress`: `result` gets the original run ID
/// and start time, and its timestamps are converted to the original run's clock. `result` must already
/// include the cases that finished before the interruption.
void merge_into_resumed_run(const Journal& progress, const fs::path& run_dir, RunResult& result);

}  // namespace o2lab
