// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the bash script of a script case, and turns its failures into findings.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "script/capped_file.h"
#include "script/script_errors.h"
#include "script/script_failure.h"
#include "script/script_notes.h"

namespace o2lab {

/// The file name of the script's copy in a case's result directory, and of the script in a bug's directory.
inline constexpr const char* kScriptName = "steps.sh";

/// A command that a script starts.
struct ScriptStep {
  std::string text;  ///< such as "line 12: node1 sync"
  int line = 0;
  TimePoint at;  ///< never later than a failure that follows from the command
  /// True for a command of the lab in `$(…)` or `eval`. Commands of the host are left out there.
  bool is_nested = false;
};

/// The bash process that runs a script case. The script can call the helper functions of lab/steps.bash.
class ScriptRun {
 public:
  struct Options {
    fs::path script;   ///< absolute path of the script
    fs::path log_dir;  ///< directory that receives a copy of the script, its output and its `set -x` trace
    fs::path program;  ///< the o2lab executable that the script's helpers call
    std::string lab_id;
    int nodes = 0;
    std::function<void(const ScriptStep&)> on_step;
    fs::path monitor_socket = {};  ///< ScriptMonitor::socket()
    bool uses_lab_clock = false;   ///< `sleep` and `wait_until` count lab time
  };

  /// Starts the script.
  explicit ScriptRun(Options options);
  /// Stops the script and its background jobs.
  ~ScriptRun();
  ScriptRun(const ScriptRun&) = delete;
  ScriptRun& operator=(const ScriptRun&) = delete;

  /// Reads what the script has written since the last call. Returns true once it has ended.
  bool poll();
  bool is_in_exit_trap() const { return in_exit_trap_; }
  pid_t pid() const { return process_.pid(); }
  const ScriptSource& source() const { return source_; }

  // Call the following methods only after the script has ended.
  /// Returns the finding that fails the case, if any. For `dead_nodes`, see ScriptFailureRecords::failure().
  std::optional<Finding> failure(const std::set<int>& dead_nodes,
                                 size_t max_command_length = kMaxStoredCommandLength) const;
  /// Returns the last lines of the command that failure() describes.
  std::vector<std::string> output_of_failure(const std::set<int>& dead_nodes) const;
  /// See ScriptFailureRecords::ignored_missing_program().
  std::optional<Finding> ignored_missing_program() const;
  /// If a time limit has failed the script, returns its seconds, or 0 if they are unknown.
  std::optional<int> expired_time_limit() const;
  std::vector<Finding> warnings() const;

 private:
  Process start() const;
  fs::path prepare_script_file_to_run() const;
  void add_trace_line(std::string_view line, TimePoint read_since);

  const Options options_;
  const ScriptSource source_;
  const TemporaryDir scratch_;
  const fs::path path_given_to_bash_;
  CappedFile log_, trace_, failure_records_file_;
  BashArithmeticErrorScanner errors_;
  Process process_;
  ScriptFailureRecords failure_records_;
  TracedCommand last_traced_command_;  ///< the last command that ran before the script's EXIT trap
  bool in_exit_trap_ = false;
  std::optional<ExitStatus> status_;
};

}  // namespace o2lab
