// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "ssh/session.h"

namespace o2lab {

/// Exit codes of ssh(1) if the connection fails, and of timeout(1).
constexpr int kNoConnection = 255;
constexpr int kTimedOut = 124;

/// One command for several nodes.
struct NodeCommand {
  std::vector<SshTarget> nodes;
  std::string command;
  std::optional<Duration> limit;
  bool input = true;      ///< send stdin of this process to all nodes
  bool prefixed = false;  ///< lines begin with the name of their node even if there is only one
};

/// Runs the command on all nodes at the same time and prints their output as it arrives; with several nodes,
/// each line starts with the name of its node. Returns the exit code of each node by its number: that of the
/// command, kNoConnection (the node died or cannot be reached, or a signal ended the command), or kTimedOut.
std::map<int, int> exec_on_nodes(const NodeCommand& wanted, const StopFd& gone);

/// Splits a stream into lines and puts `prefix` before each.
class PrefixedLines {
 public:
  /// A line is held in memory until it is complete, so it is broken once it has reached this length.
  static constexpr size_t kMaxLine = 1 << 20;

  explicit PrefixedLines(std::string prefix) : prefix_(std::move(prefix)) {}
  /// Adds `bytes` and returns the lines that they complete.
  std::string feed(std::string_view bytes);
  /// Returns the incomplete last line, if any, and adds a newline to it.
  std::string finish();

 private:
  std::string prefix_;
  std::string open_;
};

}  // namespace o2lab
