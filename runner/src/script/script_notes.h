// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the records that the shell library lab/steps.bash writes about the failed commands of a script, and
// decides which failures fail the case.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "bash/script_syntax.h"
#include "script/capped_file.h"

namespace o2lab {

/// A command of a script that failed.
struct ScriptFailure {
  /// The additional information that a helper of lab/steps.bash records about its failure.
  struct Details {
    /// The helper that failed: "expect", "refuse" or "wait_until", or "run" for any other command.
    std::string check;
    std::string argument;  ///< the text that `expect` looked for, or the timeout of `wait_until` in seconds
    /// the nodes on which the command failed, if it ran on all nodes through `nodes`
    std::vector<std::string> nodes;
    std::string head, tail;          ///< the start and the end of the output, if the check has captured it
    int code = 0;                    ///< exit status of the checked command
    std::vector<std::string> words;  ///< the words of the command that the helper ran
  };
  int line = 0;
  int exit_status = 0;
  pid_t process = 0;
  TimePoint at = Clock::now();       ///< when the record of the failure was read
  std::string command;               ///< the value of BASH_COMMAND; empty if unknown
  std::string helper_function_name;  ///< the shell function that failed, such as "node1", "nodes" or "expect"
  std::string output;                ///< the end of the output that was printed while the command ran
  /// the last line of the script's whole output, which any command may have printed
  std::string last_log_line;
  std::optional<Details> details;
  /// True if the failure ended the script. It is false if the command ran in the background, or in a `$(…)`
  /// in the argument of another command.
  bool ended_script = false;
  bool in_exit_trap = false;
  bool is_warning = false;  ///< exit status 1 in `$(…)` without an error message, which may mean "not found"
};

/// How a script ended, before its EXIT trap ran.
struct ScriptEnd {
  int exit_status = 0;
  std::string last_output;  ///< the last line that the script's last command printed
  /// the last line of the script's whole output, which any command may have printed
  std::string last_log_line;
  std::string function_that_called_exit;  ///< the function that called `exit`, if any
  int function_call_line = 0;  ///< the script line from which the function that called `exit` was called
};

class ScriptFailureRecords {
 public:
  /// `script` is the process ID of the script's bash. `syntax` and `log` must outlive this object.
  ScriptFailureRecords(const ScriptSyntax& syntax, const CappedFile& log, pid_t script)
      : syntax_(syntax), log_(log), script_pid_(script) {}

  /// Parses the next record that lab/steps.bash has written. The script's output log must still contain the
  /// output that the record refers to.
  void add(std::string_view line);

  /// Returns the failure that decides the verdict. A failure is ignored if the script has checked the exit
  /// status itself. A lost SSH connection to one of `dead_nodes` is also ignored, because FenceOracle checks
  /// node deaths.
  std::optional<ScriptFailure> failure(bool script_succeeded, const std::set<int>& dead_nodes,
                                       bool with_exit_trap = true) const;
  /// Returns the failed commands that cause only a warning and do not fail the case.
  std::vector<ScriptFailure> warnings() const;
  /// Returns the calls of the script helper `expect` that found their text on some nodes but not on all. The
  /// key is the script line, and the value lists the nodes that printed the text.
  const std::map<int, std::vector<std::string>>& partly_met_expects_by_line() const {
    return partly_met_expects_by_line_;
  }
  /// Returns the first command that was not found, if bash went on and the script did not test its status.
  const std::optional<ScriptFailure>& ignored_missing_program() const { return ignored_missing_program_; }
  /// Returns how the script ended. The result is empty if bash ran no EXIT trap, as after `exec` or SIGKILL.
  const std::optional<ScriptEnd>& end() const { return end_; }
  /// Returns each command `a` that failed in a list `a && b` whose exit status the script never checks, in
  /// the order of the script.
  std::vector<const ScriptPipeline*> unchecked_failures() const;

 private:
  void parse_command_failed_record(const std::vector<std::string>& fields);
  void parse_command_ended_record(const std::vector<std::string>& fields);
  void parse_script_exit_record(const std::vector<std::string>& fields);
  void note_ignored_missing_program(int line, const std::string& command, std::string output);
  enum class Severity { none, warning, error };
  Severity severity_in_command_substitution(const ScriptFailure& failure,
                                            const std::vector<std::string>& statuses) const;

  const ScriptSyntax& syntax_;
  const CappedFile& log_;
  const pid_t script_pid_;
  std::vector<ScriptFailure> failures_;
  std::map<int, std::vector<std::string>> partly_met_expects_by_line_;
  std::optional<ScriptEnd> end_;
  std::optional<ScriptFailure> ignored_missing_program_;
  std::string function_that_called_exit_;
  int exit_call_line_ = 0;
  /// The commands `a` that failed in an unchecked list `a && b`, by the offset of the list in the script.
  std::map<size_t, const ScriptPipeline*> unchecked_failures_by_position_;
};

/// Returns the last non-blank line of the log between the offsets `from` and `to`, shortened; empty if there
/// is none.
std::string last_log_line(const CappedFile& log, uint64_t to, uint64_t from = 0);

}  // namespace o2lab
