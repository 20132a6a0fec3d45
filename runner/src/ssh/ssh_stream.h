// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a remote command with streamed input and output.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "ssh/channel.h"
#include "ssh/remote_shell.h"
#include "ssh/session.h"

namespace o2lab {

/// A command on a node whose input and output are streamed, not stored. One thread calls run(), others may
/// call write_stdin().
class SshStream {
 public:
  /// Prepares the command. `sink` receives the command's output, on the thread that calls run().
  SshStream(SshTarget target, std::string command, SshChannel::Sink sink);

  /// Connects within `connect_timeout` and returns when the command has ended. `out` and `err` of the result
  /// are empty. Throws ErrorKind::timeout after `limit`, ErrorKind::node_gone if the node dies, and
  /// ErrorKind::infra if the connection is lost. On any exception the command gets SIGTERM. `on_start` is
  /// called when the node has accepted the command.
  CommandResult run(Duration connect_timeout, std::optional<Duration> limit, const StopFd& gone,
                    const std::function<void()>& on_start = {});

  /// Queues bytes for stdin; waits while 1 MiB or more is queued. Returns false when run() has ended.
  bool write_stdin(std::string_view bytes);
  void end_input();

 private:
  CommandResult pump_until_exit(SshSession& session, SshChannel& channel, std::optional<Duration> limit);
  void wake_io_loop() const;

  const SshTarget target_;
  const std::string command_;
  const SshChannel::Sink output_sink_;
  const UniqueFd wakeup_fd_;
  std::mutex mutex_;
  std::condition_variable queue_has_space_;
  std::string pending_stdin_;  ///< queued input that pump_until_exit() has not taken yet
  bool input_ended_ = false;
  bool finished_ = false;
};

}  // namespace o2lab
