// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the waiting tasks in reports of hung tasks, the output of sysrq-w and sysrq-t, and /proc/PID/stack.
#pragma once

#include <functional>
#include <vector>

#include "triage/log_event.h"

namespace o2lab {

class BlockedTaskReader {
 public:
  /// `on_task` gets a description of the task, with the place of its first line.
  explicit BlockedTaskReader(std::function<void(const LogEntry&)> on_task) : on_task_(std::move(on_task)) {}

  /// `line` has a modernized message of the kernel.
  void feed(const LogEntry& line, bool is_from_proc);
  void finish();

 private:
  struct WaitingTask {
    LogEntry place;
    std::string name = "a task";
    bool is_uninterruptible = false, expects_state_line = false;
    std::vector<std::string> stack = {"Call Trace:"};
    size_t lines_without_frame = 0;
  };
  bool read_header(const LogEntry& line);

  std::function<void(const LogEntry&)> on_task_;
  std::optional<WaitingTask> task_;
};

}  // namespace o2lab
