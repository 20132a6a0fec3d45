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
  std::string node;      ///< "node1"
  std::string command;   ///< as given
  int exit_status = -1;  ///< 0 to 255; -1 when a signal ended it
  std::string signal;    ///< "KILL", "TERM", …; empty when it exited
  std::string out;       ///< stdout, every byte
  std::string err;       ///< stderr, every byte
  TimePoint started;     ///< just before it was requested
  TimePoint finished;    ///< when the host learned of its end

  bool ok() const { return signal.empty() && exit_status == 0; }
  /// "exit 3", "signal TERM"
  std::string status_text() const;
  /// Returns itself if the command exited with 0. Otherwise throws check with node, command, status and the
  /// end of stderr (of stdout if stderr is empty).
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
  /// Waits until the command ends. Throws timeout (the command keeps running), node_gone, or infra for a lost
  /// connection. Rethrows any exception from the line callback.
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
  /// - timeout when the deadline passes first: names node, command and last output; the command gets SIGTERM;
  /// - node_gone at once when the node is known to be gone;
  /// - infra when the connection is lost.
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
