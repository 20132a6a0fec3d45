// SPDX-License-Identifier: GPL-2.0-or-later
// The texts of the failures and warnings of a script. Each is one line that starts with file and line.
#pragma once

#include <string>
#include <string_view>

#include "base/process.h"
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

/// Describes a failed command. `last` is the last command that the script ran.
Finding describe_failure(const ScriptSource& script, const ScriptFailure& failure, const TracedCommand& last);
/// Describes a script that ended with an error although no command failed, for example by `exit 1`.
Finding describe_exit(const ScriptSource& script, const ExitStatus& status, const TracedCommand& last,
                      const ScriptEnd& end);
/// Describes a failure that is only a warning (ScriptFailure::is_warning).
Finding describe_silent_failure(const ScriptSource& script, const ScriptFailure& failure);
/// Describes an `expect` that held only on these nodes.
Finding describe_partial_match(const ScriptSource& script, int line, const std::vector<std::string>& nodes);
/// Describes a failed `a` in `a && b`, whose status nothing checks.
Finding describe_unchecked(const ScriptSource& script, const ScriptPipeline& failed);
/// Returns a finding about a line of the script; line 0 stands for the whole file.
Finding finding_at_line(const fs::path& file, int line, std::string_view text);

}  // namespace o2lab
