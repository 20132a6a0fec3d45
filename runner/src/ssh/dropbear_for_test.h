// SPDX-License-Identifier: GPL-2.0-or-later
// A real SSH server for unit tests.
#pragma once

#include <optional>
#include <string>

#include "base/process/process.h"
#include "ssh/keys.h"
#include "ssh/session.h"

namespace o2lab {

/// A real Dropbear on 127.0.0.1 for component tests, with the keys of one run. It has its own mount and PID
/// namespaces: root's home is a temporary directory there, and all processes that it started die with it.
class DropbearForTest {
 public:
  /// Returns why Dropbear cannot run on this host, or an empty string.
  static std::string unavailable_reason();

  DropbearForTest();
  ~DropbearForTest();
  const SshTarget& target() const { return target_; }
  const RunKeys& keys() const { return keys_; }
  const fs::path& dir() const { return dir_; }
  /// Kills the server and all its children with SIGKILL.
  void kill();
  /// Starts or restarts the server on the same port.
  void start();

 private:
  const fs::path dir_;
  const RunKeys keys_;
  SshTarget target_;
  std::optional<Process> process_;
};

}  // namespace o2lab
