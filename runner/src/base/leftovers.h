// SPDX-License-Identifier: GPL-2.0-or-later
// Cleans up the processes and files that a killed run has left behind.
#pragma once

#include <sys/types.h>

#include <mutex>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// Record of the processes and the runtime directory of a run: `state_dir()/runs/ID.jsonl`, locked (flock(2))
/// while the run is alive, so that the next start can clean up after a killed run. Processes are identified
/// by pid and start time, never by program name. Thread-safe.
class LeftoverRecord {
 public:
  /// Records this process and its supervisor, and makes the supervisor remove `runtime_dir` at exit. Throws
  /// ErrorKind::environment or ErrorKind::infra if the record cannot be written, and ErrorKind::input if a
  /// run with this id is already recorded.
  LeftoverRecord(const std::string& id, const fs::path& runtime_dir);
  /// Removes the record: the run has cleaned up after itself.
  ~LeftoverRecord();
  LeftoverRecord(const LeftoverRecord&) = delete;
  LeftoverRecord& operator=(const LeftoverRecord&) = delete;

  /// Records a process that must not outlive the run. Does nothing when it has already exited.
  void add(pid_t pid);

  const fs::path& file() const { return file_; }

 private:
  void write_line(const std::string& line);

  fs::path file_;
  UniqueFd fd_;
  UniqueFd dir_lock_;  ///< lock on the runtime directory, which keeps systemd-tmpfiles(8) from cleaning it
  std::mutex mutex_;
};

/// Cleans up after dead runs: kills their recorded processes (only if the start time matches, as pids are
/// reused) and removes their runtime directories and records. Leaves runs alone that are alive or whose
/// supervisor is still cleaning up. Returns one line for each run that left something behind. Never throws: a
/// failed cleanup is one of the lines.
std::vector<std::string> sweep_leftovers();

}  // namespace o2lab
