// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "cli/run.h"
#include "report/journal.h"

namespace o2lab {

/// Replaces `o2lab run --resume DIR` by the command line that began that run; leaves any other. Changes the
/// working directory and the variables GTEST_TOTAL_SHARDS and GTEST_SHARD_INDEX of this process to those of
/// the original start, and restores its GoogleTest filter and repeat count. Throws an input error if there
/// are other arguments than DIR, or nothing to resume.
void recall_resumed_run(CommandLine& line);

/// Environment variable in which `o2lab run --connect` passes the command as typed to o2lab on the other
/// host, as JSON.
inline constexpr const char* kTypedVariable = "O2LAB_TYPED";
/// Returns the command from that variable; empty if it is not set.
std::optional<TypedCommand> typed_on_other_host();

/// Returns the request for a run, which --resume needs later. Throws as load_kernel() does.
RunRequest asked_of(const RunArguments& options);

/// Progress of an interrupted run, and its results that still count: their cases do not run again.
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
