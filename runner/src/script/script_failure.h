// SPDX-License-Identifier: GPL-2.0-or-later
// Builds the messages for the failures and warnings of a script case. Each message is one line that starts
// with the script's file name and line number.
#pragma once

#include <string>
#include <string_view>

#include "base/process/process.h"
#include "bash/script_syntax.h"
#include "judge/result.h"
#include "script/script_notes.h"

namespace o2lab {

struct ScriptSource {
  fs::path file;
  std::string text;
  ScriptSyntax syntax;
};

/// A command as `set -x` prints it, with its arguments expanded.
struct TracedCommand {
  int line = 0;
  std::string text;
};

/// The length to which the text of a finding shortens a command. Users' patterns depend on it.
inline constexpr size_t kMaxStoredCommandLength = 80;

/// Returns the end of the output of a failed command. Its finding quotes only the last line.
std::vector<std::string> last_output_lines(const ScriptFailure& failure);
/// Describes a failed command. `last` is the last command that the script ran.
Finding describe_failure(const ScriptSource& script, const ScriptFailure& failure, const TracedCommand& last,
                         size_t max_command_length = kMaxStoredCommandLength);
/// Describes a script that ended with an error although no command failed, for example by `exit 1`.
Finding describe_exit(const ScriptSource& script, const ExitStatus& status, const TracedCommand& last,
                      const ScriptEnd& end);
/// Describes a command in `$(…)` that exited with status 1 and printed no error. This is only a warning
/// (ScriptFailure::is_warning).
Finding describe_failure_without_output(const ScriptSource& script, const ScriptFailure& failure);
/// Describes a call of the script helper `expect` that found its text on `nodes` but not on the other nodes.
Finding describe_expect_matching_only_some_nodes(const ScriptSource& script, int line,
                                                 const std::vector<std::string>& nodes);
/// Describes the failure of the command `a` in a list `a && b` whose exit status the script never checks.
Finding describe_unchecked_command_failure(const ScriptSource& script, const ScriptPipeline& failed);
/// Returns a finding about a line of the script; line 0 stands for the whole file.
Finding finding_at_line(const fs::path& file, int line, std::string_view text);

}  // namespace o2lab
