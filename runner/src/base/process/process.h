// SPDX-License-Identifier: GPL-2.0-or-later
// Starts, waits for and stops child processes.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"

namespace o2lab {

/// How a child ended: exit code, or the signal that ended it.
struct ExitStatus {
  int code = -1;
  int signal = 0;
  bool ok() const { return signal == 0 && code == 0; }
  std::string text() const;  ///< "exit 3", "signal 9 (Killed)"
};

/// A child process in its own process group, so that Ctrl-C on the terminal does not reach it. The destructor
/// kills the process with SIGKILL and reaps it.
class Process {
 public:
  struct Options {
    std::vector<std::string> argv;           ///< argv[0] is looked up in PATH
    std::map<std::string, std::string> env;  ///< added to the environment
    fs::path out;  ///< file to which stdout and stderr are appended; if empty, both are inherited
    int in = -1;   ///< file descriptor for the child's stdin; -1 means /dev/null
  };

  /// Starts the program; throws ErrorKind::environment when it is not found.
  static Process start(const Options& options);

  Process(Process&&) noexcept;
  Process& operator=(Process&&) noexcept;
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;
  ~Process();

  pid_t pid() const { return pid_; }
  /// Reaps the process and returns its status if it has ended; otherwise returns nothing.
  std::optional<ExitStatus> poll();
  /// Waits until the process ends. Returns nothing if `deadline` passes first.
  std::optional<ExitStatus> wait(Deadline deadline);
  /// Sends SIGTERM, then SIGKILL after `grace`, and reaps the process.
  ExitStatus stop(Duration grace = 2s);
  /// Stops the whole process group like stop(). SIGTERM lets compilers remove half-written files.
  void stop_group(Duration grace);
  void signal(int number) const;

 private:
  explicit Process(pid_t pid, UniqueFd pidfd) : pid_(pid), pidfd_(std::move(pidfd)) {}
  pid_t pid_ = -1;
  UniqueFd pidfd_;
  std::optional<ExitStatus> status_;
};

struct ProgramResult {
  ExitStatus status;
  std::string out;  ///< stdout and stderr, interleaved
};

/// Runs a program to completion and captures its output. If the deadline passes, kills the program and throws
/// ErrorKind::timeout.
ProgramResult run_program(const std::vector<std::string>& argv, Deadline deadline);

/// Full path of a program in PATH (and the sbin directories, which an ordinary user's PATH lacks), empty when
/// there is none.
fs::path find_program(const std::string& name);

/// Clock ticks since boot at which `pid` started (field 22 of /proc/PID/stat, proc(5)); 0 when there is no
/// such process. Pid and start time together identify a process even when pids are reused.
unsigned long long process_start_ticks(pid_t pid);
/// Whether the process with this pid and start time is running. Zombies do not count (PID 1 may take seconds
/// to reap them).
bool process_is_running(pid_t pid, unsigned long long start_time);

}  // namespace o2lab
