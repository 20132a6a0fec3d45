// SPDX-License-Identifier: GPL-2.0-or-later
// A shell on a node that measures the duration of each command.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/wait.h"
#include "cluster/node.h"

namespace o2lab {

/// One bash process that runs all commands, so that variables and open files persist. The node takes the
/// time, which therefore excludes the SSH round trip.
///
/// The shell function `io COMMAND` passes a command to an xfs_io process that also persists. `io open -d
/// FILE` followed by `io pwrite 0 4k` thus makes a direct write without starting a program or closing the
/// file.
class TimedShell {
 public:
  TimedShell(Node& node, WaitHub& hub);

  /// Runs one line of bash and returns its duration. Throws ErrorKind::check if the command fails, and
  /// ErrorKind::timeout if it takes more than a minute.
  Duration run(const std::string& command);

 private:
  Node& node_;
  WaitHub& hub_;
  std::mutex mutex_;
  std::optional<Duration> duration_;        ///< set when the current command has succeeded
  std::unique_ptr<RemoteProcess> process_;  ///< declared last, because its thread uses the other members
};

}  // namespace o2lab
