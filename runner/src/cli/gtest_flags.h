// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// Throws an input error if GoogleTest (1.12) would not accept the `--gtest_…` flag or its value. GoogleTest
/// itself would print two screens of help, or a warning and then use another value.
void check_gtest_flag(std::string_view flag);

/// Passes GoogleTest's own flags to it and returns the other words; nothing if it has printed its help. It
/// must not see those, as it would answer --help itself. Words behind "--" are a command for the nodes.
std::optional<std::vector<std::string>> take_gtest_flags(std::string program, std::vector<std::string> args);

/// Returns the shard set by GTEST_TOTAL_SHARDS and GTEST_SHARD_INDEX, or the only shard if they are not set.
/// Throws an input error if they are invalid: GoogleTest itself would exit with 1, which means that a case
/// failed.
Shard gtest_shard();

/// Throws an input error if the user selected cases with GoogleTest flags or variables. `command` ignores
/// them and would run other cases than intended.
void refuse_gtest_choice(const char* command);

/// False on a terminal, where GoogleTest's lines would hide the verdicts, unless `args` or the environment
/// have one of its flags.
bool wants_gtest_lines(const std::vector<std::string>& args);

}  // namespace o2lab
