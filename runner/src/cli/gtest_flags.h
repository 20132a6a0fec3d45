// SPDX-License-Identifier: GPL-2.0-or-later
// Validates GoogleTest's flags and sharding variables, and separates the flags from o2lab's own arguments.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// Throws ErrorKind::input if GoogleTest 1.12 would not accept this `--gtest_…` flag or its value. Without
/// this check, GoogleTest would print two screens of help, or would warn and use another value.
void check_gtest_flag(std::string_view flag);

/// Passes the --gtest_ flags to GoogleTest and returns the other arguments. Returns nothing if GoogleTest
/// printed its help. GoogleTest must not see the other arguments, because it would handle --help itself.
/// Arguments after "--" are a command for the nodes and are never passed to GoogleTest.
std::optional<std::vector<std::string>> consume_gtest_flags(std::string program,
                                                            std::vector<std::string> args);

/// Returns the shard that GTEST_TOTAL_SHARDS and GTEST_SHARD_INDEX select, or shard 0 of 1 if they are not
/// set. Throws ErrorKind::input if the variables are invalid. GoogleTest itself would exit with 1, which
/// o2lab reserves for a failed case.
Shard gtest_shard();

/// Throws ErrorKind::input if the user selected cases with GoogleTest flags or variables, such as
/// --gtest_filter. The subcommand named `command` ignores that selection, so it would run the wrong cases.
void reject_gtest_selection(const char* command);

/// Returns true if --gtest_filter or GTEST_FILTER names cases to run, and not only cases to exclude.
bool gtest_filter_names_cases();

/// Returns true if GoogleTest's own progress output should be printed on stdout. o2lab reports each case on
/// stderr already, so a terminal or a log of both streams gets that output only if `args` has a --gtest_
/// flag, or if a GTEST_ variable other than those for sharding is set.
bool wants_gtest_output(const std::vector<std::string>& args);

}  // namespace o2lab
