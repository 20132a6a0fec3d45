// SPDX-License-Identifier: GPL-2.0-or-later
// The interface for running commands on a node.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/line_splitter.h"

namespace o2lab {

/// The result of a command on a node.
struct CommandResult {
  std::string node;      ///< name of the node, such as "node1"
  std::string command;   ///< the shell command line that was run
  int exit_status = -1;  ///< 0 to 255; -1 if a signal killed the command
  /// name of the signal that killed the command, such as "KILL"; empty after a normal exit
  std::string signal;
  std::string out;     ///< the command's complete stdout
  std::string err;     ///< the command's complete stderr
  TimePoint started;   ///< the time just before the host sent the command
  TimePoint finished;  ///< the time at which the host learned that the command had ended

  bool ok() const { return signal.empty() && exit_status == 0; }
  /// Describes how the command ended, such as "exit 3" or "signal TERM".
  std::string status_text() const;
  /// Returns this result if the command exited with 0. Otherwise throws ErrorKind::check with the node, the
  /// command, its status and the end of its stderr (or of stdout if stderr is empty).
  const CommandResult& check() const;
};

/// A command that runs in the background. The destructor stops it and never hangs.
class RemoteProcess {
 public:
  using LineCallback = std::function<void(const StampedLine&)>;

  virtual ~RemoteProcess() = default;
  /// Queues bytes for the command's stdin. Ignored once the command has ended.
  virtual void write(std::string_view bytes) = 0;
  /// Closes the command's stdin after all queued bytes.
  virtual void close_stdin() = 0;
  virtual bool running() const = 0;
  /// Returns the lines of stdout so far, with their time of arrival on the host.
  virtual std::vector<StampedLine> lines() const = 0;
  /// Waits until the command ends. Throws ErrorKind::timeout at the deadline (the command keeps running),
  /// ErrorKind::node_gone if the node has died, or ErrorKind::infra if the connection is lost. Rethrows any
  /// exception from the line callback.
  virtual CommandResult wait(Deadline deadline) = 0;
  /// Sends SIGTERM to the process that the server started and closes the channel. Returns within about a
  /// second, whatever the node does. Does nothing when the command has ended.
  virtual void stop() = 0;
};

/// A root shell on one node. Thread-safe; run() executes one command at a time.
class RemoteShell {
 public:
  using LineCallback = RemoteProcess::LineCallback;

  virtual ~RemoteShell() = default;
  virtual const std::string& node() const = 0;

  /// Runs `command` in the node's /bin/sh and returns its result, whatever the exit status is. Throws
  /// ErrorKind::timeout, and sends SIGTERM to the command, if the deadline passes first. Throws
  /// ErrorKind::node_gone as soon as the node is known to have died, and ErrorKind::infra if the connection
  /// is lost.
  virtual CommandResult run(const std::string& command, Deadline deadline, std::string_view input = {}) = 0;

  /// Starts `command` on its own connection. `on_line` is called for every line of stdout, on a thread of the
  /// process object; it must not destroy that object.
  virtual std::unique_ptr<RemoteProcess> start(const std::string& command, LineCallback on_line) = 0;
};

/// Puts at most `limit` bytes of `text` on one line, for messages; "…" marks what was left out.
std::string shorten(std::string_view text, size_t limit = 120);
/// Like shorten(), but keeps the end of the text, which usually has the error message.
std::string shorten_to_end(std::string_view text, size_t limit = 240);

}  // namespace o2lab
