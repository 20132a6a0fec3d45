// SPDX-License-Identifier: GPL-2.0-or-later
// Validates GoogleTest's flags and sharding variables, and separates the flags from o2lab's own arguments.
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

/// Passes the --gtest_ flags to GoogleTest and returns the other arguments. Returns nothing if GoogleTest
/// printed its help. GoogleTest must not see the other arguments, because it would handle --help itself.
/// Arguments after "--" are a command for the nodes and are never passed to GoogleTest.
std::optional<std::vector<std::string>> take_gtest_flags(std::string program, std::vector<std::string> args);

/// Returns the shard set by GTEST_TOTAL_SHARDS and GTEST_SHARD_INDEX, or the only shard if they are not set.
/// Throws an input error if they are invalid: GoogleTest itself would exit with 1, which means that a case
/// failed.
Shard gtest_shard();

/// Throws an input error if the user selected cases with GoogleTest flags or variables. `command` ignores
/// them and would run other cases than intended.
void refuse_gtest_choice(const char* command);

/// Returns true if GoogleTest's progress lines should be printed. On a terminal they would bury the verdicts,
/// so there they are printed only if `args` or the environment contain a GoogleTest flag.
bool wants_gtest_lines(const std::vector<std::string>& args);

}  // namespace o2lab
