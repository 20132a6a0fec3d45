// SPDX-License-Identifier: GPL-2.0-or-later
// A non-blocking SSH session to a node, on top of libssh.
#pragma once

#include <libssh/libssh.h>

#include <cstdint>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/error.h"
#include "base/fd.h"

namespace o2lab {

/// Address, login and expected host key of a node's SSH server.
struct SshTarget {
  std::string node = "node";       ///< the node's name, used in error messages
  int number = 0;                  ///< the node's number, used in the event log
  std::string host = "127.0.0.1";  ///< numeric IP address of the SSH server
  uint16_t port = 22;
  std::string user = "root";
  fs::path private_key;            ///< OpenSSH format, no passphrase
  std::string host_public_key;     ///< the only host key that is accepted, as "ssh-ed25519 AAAA…"
  size_t most_output = 256 << 20;  ///< maximum bytes of output; a command that prints more fails
};

/// One authenticated libssh session in non-blocking mode. Used by one thread at a time.
///
/// Every wait is one poll(2) on the socket and on the "node is gone" descriptor, so no call outlasts the node
/// or its deadline. libssh's own time-outs are not used.
class SshSession {
 public:
  /// Connects, verifies the host key and logs in with the private key; ssh-agent and configuration files are
  /// not used. Throws ErrorKind::timeout, ErrorKind::node_gone or ErrorKind::infra on failure. `gone` signals
  /// the node's death, and must outlive the session.
  SshSession(const SshTarget& target, Deadline deadline, const StopFd& gone);
  ~SshSession();
  SshSession(const SshSession&) = delete;
  SshSession& operator=(const SshSession&) = delete;

  const SshTarget& target() const { return target_; }
  ssh_session get() const { return session_.get(); }
  bool connected() const { return ssh_is_connected(session_.get()) != 0; }

  /// Waits until the SSH socket or the file descriptor `wake` (unless -1) is ready, or until the deadline.
  /// Throws ErrorKind::node_gone as soon as the node has died, and ErrorKind::infra on a termination signal.
  void wait(Deadline deadline, int wake = -1) const;
  /// Handles received data by calling the channels' callbacks, and sends queued data, without blocking.
  /// Throws ErrorKind::node_gone or ErrorKind::infra if the connection is lost.
  void process();
  /// Repeats the libssh call `step` while it returns SSH_AGAIN. At the deadline, throws ErrorKind::timeout
  /// with a message that names the operation `what`.
  template <class Step>
  int drive(const std::string& what, Deadline deadline, Step step) {
    for (;;) {
      const int answer = step();
      if (answer != SSH_AGAIN) return answer;
      if (deadline.passed())
        fail(ErrorKind::timeout, "{}: SSH {} did not complete before its deadline", target_.node, what);
      wait(deadline);
    }
  }
  /// libssh's last error.
  std::string last_libssh_error() const;
  std::string reason() const { return last_libssh_error(); }  ///< earlier name
  /// Reports a lost connection. Throws ErrorKind::node_gone if the node's death is reported within 200 ms,
  /// and otherwise ErrorKind::infra with libssh's message.
  [[noreturn]] void fail_connection_lost(const std::string& doing) const;
  /// Name in earlier releases.
  [[noreturn]] void lost(const std::string& doing) const { fail_connection_lost(doing); }

 private:
  struct Free {
    void operator()(ssh_session session) const { ssh_free(session); }
    void operator()(ssh_event event) const { ssh_event_free(event); }
  };
  void set_options();
  void connect(Deadline deadline);
  void check_host_key() const;
  void log_in(Deadline deadline);

  SshTarget target_;
  const StopFd& node_gone_;
  std::unique_ptr<ssh_session_struct, Free> session_;
  std::unique_ptr<ssh_event_struct, Free> event_;
};

}  // namespace o2lab
