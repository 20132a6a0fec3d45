// SPDX-License-Identifier: GPL-2.0-or-later
// The two cases that the workers of `o2lab fuzz` run. Both read and rewrite their fuzz_trial_file().
#pragma once

#include <string>

namespace o2lab {

/// Continues the FuzzJob in "job". Adds "doing" while it runs, and "finished" at the end.
inline constexpr const char* kFuzzSearchCase = "Fuzz.Search";
/// Runs "program". Adds "findings", "trace" and "finished".
inline constexpr const char* kFuzzReplayCase = "Fuzz.Replay";

/// Registers both cases, and returns the suffix of their names for this file system. Call it before the
/// workers start. Throws ErrorKind::input for an unknown file system.
std::string register_fuzz_cases(const std::string& file_system, int nodes = 2);

}  // namespace o2lab
