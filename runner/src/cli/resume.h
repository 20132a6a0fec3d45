// SPDX-License-Identifier: GPL-2.0-or-later
// Implements `o2lab run --resume`, which continues an interrupted run from its journal.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "cli/run.h"
#include "report/journal.h"

namespace o2lab {

/// If `line` is `o2lab run --resume DIR`, replaces it by the command line that started that run. Also
/// restores the original working directory, GTEST_TOTAL_SHARDS, GTEST_SHARD_INDEX, and the GoogleTest filter
/// and repeat count. Throws an input error if there are arguments other than DIR, or if there is nothing to
/// resume.
void recall_resumed_run(CommandLine& line);

/// `o2lab run --connect` passes the user's original command to the remote o2lab in this environment variable,
/// as JSON.
inline constexpr const char* kTypedVariable = "O2LAB_TYPED";
/// Returns the command from kOriginalCommandVariable, or nothing if the variable is not set.
std::optional<TypedCommand> typed_on_other_host();

/// Returns the request for a run, which --resume needs later. Throws as load_kernel() does.
RunRequest asked_of(const RunArguments& options);

/// The journal of an interrupted run, and the results that are kept. Cases with a kept result do not run
/// again.
struct ResumeState {
  Journal progress;
  std::vector<CaseResult> kept;
};
/// Loads the results from earlier starts of the run. Throws an input error if the cases, the kernels or the
/// image have changed.
ResumeState load_resume_state(const RunArguments& options);
/// Converts `result`, which includes the kept results, to the ID, start time and clock of the resumed run.
void merge_into_resumed(const Journal& progress, RunResult& result);

}  // namespace o2lab
