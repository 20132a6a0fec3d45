// SPDX-License-Identifier: GPL-2.0-or-later
// The structure of a bash script, as far as the runner needs it: its commands, and which exit statuses bash
// ignores in spite of `set -e`.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

/// One stage of a pipeline.
struct ScriptCommand {
  std::string text;
  std::vector<std::string> words;  ///< with their quotes; empty for a compound command
  std::string name;                ///< the first word that is not an assignment
  bool hides_stderr = false;
};

struct ScriptPipeline {
  /// Set for the `a` of `a && b` if nothing checks the status of the list.
  struct AndList {
    size_t start = 0;  ///< position of the list in the text, which identifies it
    /// Last line of `b`. 0 if `b` is a compound command, which may run without a DEBUG trap.
    int next_last_line = 0;
  };
  int first_line = 0, last_line = 0;
  std::string text;
  std::vector<ScriptCommand> stages;
  bool negated = false;
  bool in_substitution = false;
  bool status_is_read = false;  ///< the next command reads `$?`
  std::optional<AndList> unchecked_and;
};

struct ScriptSyntax {
  std::vector<ScriptPipeline> pipelines;  ///< nested ones come before the one that contains them
  std::vector<std::string> other_words;   ///< the lists of `for`, and the files of input redirections
  std::map<int, std::string> comments;    ///< whole-line comments, by line number
  std::set<std::string> functions;        ///< names of the functions that the script defines
  int first_command_line = 0;             ///< 0 if there is no command
  int ignored_negation = 0;               ///< line of the first `! COMMAND` that has no effect; 0 if none
  std::set<int> non_loop_read_lines;      ///< lines with a `read` that does not feed a loop from stdin

  struct Match {
    const ScriptPipeline* pipeline;
    size_t stage;
  };
  /// Finds a command by the values of LINENO and BASH_COMMAND. Bash reformats the command, so this returns
  /// the most similar ones: several if a line has the same command twice, none if nothing is similar.
  std::vector<Match> find(int line, std::string_view command) const;
};

/// Parses any text without failing. Syntax errors are left for bash to report.
ScriptSyntax parse_script(std::string_view text);

/// True for NAME=VALUE and NAME+=VALUE.
bool is_assignment(std::string_view word);

}  // namespace o2lab
