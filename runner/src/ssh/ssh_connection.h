// SPDX-License-Identifier: GPL-2.0-or-later
// The RemoteShell implementation that uses SSH.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/event_log.h"
#include "ssh/remote_shell.h"
#include "ssh/session.h"

namespace o2lab {

/// RemoteShell over libssh: one session kept open for run(), one more for each start().
class SshConnection : public RemoteShell {
 public:
  /// Connects and logs in. Throws ErrorKind::timeout, ErrorKind::node_gone, or ErrorKind::infra (wrong host
  /// key, login refused, no server). `gone` is raised when the node has died. Commands are recorded in `log`
  /// unless it is null. `gone` and `log` must outlive the connection.
  static std::unique_ptr<SshConnection> connect(const SshTarget& target, Deadline deadline,
                                                const StopFd& gone, EventLog* log = nullptr);

  const std::string& node() const override { return target_.node; }
  /// Runs a command. Reconnects first if the SSH session was lost, or was closed after a timeout.
  CommandResult run(const std::string& command, Deadline deadline, std::string_view input = {}) override;
  /// Starts a background command on a new SSH session. Throws ErrorKind::timeout if connecting takes more
  /// than 20 s.
  std::unique_ptr<RemoteProcess> start(const std::string& command, LineCallback on_line) override;

 private:
  SshConnection(const SshTarget& target, const StopFd& gone, EventLog* log)
      : target_(target), node_gone_(gone), log_(log) {}
  CommandResult run_locked(const std::string& command, Deadline deadline, std::string_view input);

  const SshTarget target_;
  const StopFd& node_gone_;
  EventLog* const log_;
  std::timed_mutex mutex_;
  std::unique_ptr<SshSession> session_;  ///< the SSH session for run(); null while disconnected
};

}  // namespace o2lab
