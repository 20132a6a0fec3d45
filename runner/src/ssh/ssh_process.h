// SPDX-License-Identifier: GPL-2.0-or-later
// The RemoteProcess implementation that uses SSH, and the events that record remote commands.
#pragma once

#include <condition_variable>
#include <exception>
#include <mutex>
#include <string>
#include <thread>

#include "base/event_log.h"
#include "ssh/channel.h"
#include "ssh/remote_shell.h"
#include "ssh/session.h"

namespace o2lab {

/// A long-running command with its own session and thread.
class SshProcess final : public RemoteProcess {
 public:
  /// Connects and starts the command. Throws ErrorKind::timeout, ErrorKind::node_gone or ErrorKind::infra on
  /// failure. `on_line` runs on the calling thread for lines that arrive during the constructor, and on the
  /// object's own thread afterwards.
  SshProcess(const SshTarget& target, const std::string& command, LineCallback on_line, Deadline deadline,
             const StopFd& gone, EventLog* log);
  ~SshProcess() override;

  void write(std::string_view bytes) override;
  void close_stdin() override;
  bool running() const override;
  std::vector<StampedLine> lines() const override;
  CommandResult wait(Deadline deadline) override;
  void stop() override;

 private:
  void run_io_thread();
  void pump_channel(std::string& pending);
  void on_output(std::string_view bytes, bool is_error);
  void finish(std::exception_ptr error);
  void wake_io_thread() const;

  EventLog* const log_;
  const int node_number_;
  const size_t max_output_bytes_;
  const LineCallback on_line_;
  const UniqueFd wakeup_fd_;
  mutable std::mutex mutex_;
  std::condition_variable command_ended_;
  // Guarded by mutex_.
  std::string pending_stdin_;
  bool close_stdin_requested_ = false;
  bool stop_requested_ = false;
  bool done_ = false;
  std::exception_ptr error_;
  CommandResult result_;
  std::vector<std::pair<size_t, TimePoint>>
      stdout_chunk_arrivals_;  ///< size and time of each piece of result_.out
  bool output_ended_ = false;
  // The following members are used by the constructor and afterwards only by thread_, so they need no lock.
  LineSplitter splitter_;
  SshSession session_;
  SshChannel channel_;
  std::thread thread_;
};

/// Logs the event "command" with the fields command, status (a number, or "signal TERM") and ms. `log` may be
/// null.
void log_command(EventLog* log, int node, const CommandResult& result);
/// Logs the event "command" for a command that ended with an exception instead of an exit status. The field
/// "status" is the ErrorKind, and the field "error" is the message.
void log_failed_command(EventLog* log, int node, const std::string& command, const Error& error,
                        Duration took);

}  // namespace o2lab
