// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the records ("notes") that lab/steps.bash writes about failed commands, and decides which failures
// count.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bash/script_syntax.h"
#include "script/capped_file.h"

namespace o2lab {

/// A command of a script that failed.
struct ScriptFailure {
  /// The additional information that a helper of lab/steps.bash records about its failure.
  struct Details {
    std::string check;               ///< "expect", "refuse", "wait_until", or "run" for the other commands
    std::string argument;            ///< the text of expect, the seconds of wait_until
    std::vector<std::string> nodes;  ///< for `nodes`: those on which the check failed
    std::string head, tail;          ///< the start and the end of the output, if the check has captured it
    int code = 0;                    ///< exit status of the checked command
    std::vector<std::string> words;  ///< the checked command
  };
  int line = 0;
  int code = 0;
  pid_t process = 0;
  std::string command;        ///< the value of BASH_COMMAND; empty if unknown
  std::string function;       ///< "node1", "nodes", "expect", …
  std::string output;         ///< the end of the output that was printed while the command ran
  std::string last_log_line;  ///< the last line of the log, from any command
  std::optional<Details> details;
  bool ended_script = false;  ///< false: the command ran in the background or in an argument
  bool in_exit_trap = false;
  bool is_warning = false;  ///< exit status 1 in `$(…)` without an error message, which may mean "not found"
};

/// How a script ended, before its EXIT trap ran.
struct ScriptEnd {
  int code = 0;
  std::string last_output;    ///< the last line that its last command printed
  std::string last_log_line;  ///< the last line of the log, from any command
  std::string function;       ///< the function that called `exit`, if any
  int call_line = 0;          ///< the line that called this function
};

class ScriptNotes {
 public:
  /// `script`: the process of the script. `syntax` and `log` must outlive this object.
  ScriptNotes(const ScriptSyntax& syntax, const CappedFile& log, pid_t script)
      : syntax_(syntax), log_(log), script_(script) {}

  /// Parses the next line of the notes. The log must still contain the output that the line refers to.
  void add(std::string_view line);

  /// Returns the failure that decides the verdict. A failure does not count if the script has checked the
  /// status itself, or if a connection was lost to one of `dead_nodes`: deaths are judged elsewhere.
  std::optional<ScriptFailure> failure(bool script_succeeded, const std::set<int>& dead_nodes,
                                       bool with_exit_trap = true) const;
  /// Returns the failures that only get a warning.
  std::vector<ScriptFailure> warnings() const;
  /// Returns, by line, the nodes on which an `expect` held while it failed on the others.
  const std::map<int, std::vector<std::string>>& partial_matches() const { return partial_matches_; }
  /// Empty if bash ran no EXIT trap, as after `exec` or SIGKILL.
  const std::optional<ScriptEnd>& end() const { return end_; }
  /// Returns the failed `a` of each `a && b` whose status nothing checks, in the order of the script.
  std::vector<const ScriptPipeline*> unchecked_failures() const;

 private:
  void add_failed(const std::vector<std::string>& fields);
  void add_ended(const std::vector<std::string>& fields);
  void add_ending(const std::vector<std::string>& fields);
  enum class Severity { none, warning, error };
  Severity severity_in_substitution(const ScriptFailure& failure,
                                    const std::vector<std::string>& statuses) const;

  const ScriptSyntax& syntax_;
  const CappedFile& log_;
  const pid_t script_;
  std::vector<ScriptFailure> failures_;
  std::map<int, std::vector<std::string>> partial_matches_;
  std::optional<ScriptEnd> end_;
  std::string exit_function_;
  int exit_call_line_ = 0;
  std::map<size_t, const ScriptPipeline*> unchecked_;  ///< by the position of the list
};

/// Returns the last non-blank line of the log between the offsets `from` and `to`, shortened; empty if there
/// is none.
std::string last_log_line(const CappedFile& log, uint64_t to, uint64_t from = 0);

}  // namespace o2lab
