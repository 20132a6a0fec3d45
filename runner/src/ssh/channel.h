// SPDX-License-Identifier: GPL-2.0-or-later
// The SSH channel of one remote command.
#pragma once

#include <libssh/callbacks.h>
#include <libssh/libssh.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "ssh/remote_shell.h"
#include "ssh/session.h"

namespace o2lab {

/// One command on a session: its channel, its output and its end. Used by the session's thread.
class SshChannel {
 public:
  /// Receives output as it arrives; `is_error` is true for stderr.
  using Sink = std::function<void(std::string_view bytes, bool is_error)>;

  /// Opens the channel and starts `command`. Throws ErrorKind::timeout, ErrorKind::node_gone or
  /// ErrorKind::infra on failure.
  SshChannel(SshSession& session, const std::string& command, Deadline deadline, Sink sink);
  ~SshChannel();
  SshChannel(const SshChannel&) = delete;
  SshChannel& operator=(const SshChannel&) = delete;

  /// Sends as much of `input` as the node accepts now, and removes it from `input`.
  void send(std::string_view& input);
  void send_eof();
  /// Like SshSession::wait(), but returns at once if there is more to send and the channel's window is open.
  /// The server's window adjustment may already have been read, so poll() would not report it.
  void wait(bool more_to_send, Deadline deadline, int wake = -1) const;
  /// Returns whether the server has closed the channel, which means that all output has arrived.
  bool closed() const { return closed_; }
  /// Return the command's exit status, and the name of the signal that killed it. The values are -1 and empty
  /// until the server reports them.
  int exit_status() const { return exit_status_; }
  const std::string& exit_signal() const { return exit_signal_; }
  /// Rethrows any exception that the output callback (the Sink) has thrown. libssh calls the callback from C
  /// code, which exceptions must not cross.
  void rethrow_sink_exception() const;

  /// Sends SIGTERM to the command, closes the channel and waits at most `grace` for the server to close it
  /// too. Returns false when it did not: the session is then unusable. Throws nothing.
  bool terminate_command(Duration grace) noexcept;

 private:
  static int on_data(ssh_session, ssh_channel, void* data, uint32_t size, int is_stderr, void* self) noexcept;
  static void on_status(ssh_session, ssh_channel, int status, void* self) noexcept;
  static void on_signal(ssh_session, ssh_channel, const char* signal, int core, const char* text,
                        const char* language, void* self) noexcept;
  static void on_close(ssh_session, ssh_channel, void* self) noexcept;

  struct Free {
    void operator()(ssh_channel channel) const { ssh_channel_free(channel); }
  };

  SshSession& session_;
  Sink output_sink_;
  std::exception_ptr sink_exception_;
  bool closed_ = false;
  bool eof_sent_ = false;
  int exit_status_ = -1;
  std::string exit_signal_;
  ssh_channel_callbacks_struct callbacks_{};
  std::unique_ptr<ssh_channel_struct, Free> channel_;
};

/// Appends output of a command to its result. Throws ErrorKind::check if the total would exceed `max_bytes`.
void append_command_output(CommandResult& result, std::string_view bytes, bool is_error, size_t max_bytes);

}  // namespace o2lab
