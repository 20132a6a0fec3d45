// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the JSON files of a run directory, and reads results.json back.
#pragma once

#include <string>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// The directory in which a run of `o2lab up` has the files of its cluster.
inline constexpr const char* kInteractiveLabDirName = "by-hand";
/// The script case in that directory, which repeats the session.
inline constexpr const char* kSessionScriptName = "session.sh";

/// Returns results.json, which holds everything about the run. read_results() reads it back.
std::string results_json(const RunResult& run);
/// Returns run.json, which is the run without its cases. It can be written before the first case starts.
std::string run_json(const RunResult& run);
/// Returns verdict.json of a case, which holds everything except the intervals and the console output.
std::string verdict_json(const CaseResult& result);
/// Returns timing.json of a case: {"case", "started_ns", "ended_ns", "intervals", "incidents"}.
std::string timing_json(const CaseResult& result);

/// Reads a results.json. `path` is the file or its run directory. Throws ErrorKind::input, naming the file,
/// if the file is missing or invalid.
RunResult read_results(const fs::path& path);

/// Formats JSON with indentation and a final newline. Replaces bytes that are not valid UTF-8.
std::string pretty_json(const nlohmann::json& value);

}  // namespace o2lab
