// SPDX-License-Identifier: GPL-2.0-or-later
// The control socket through which `o2lab fault`, `faults`, `heal` and `gdb` reach a running lab.
#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>

#include "debug/gdb_session.h"
#include "worker/manual_faults.h"

namespace o2lab {

/// Serves a unix socket in the lab's runtime directory that only the owner can open. Each connection carries
/// one request, and requests are handled one at a time. A request is {"fault": FaultRequest}, {"faults":
/// true}, {"heal": number} or {"fuzz_program": text}, plus the fields "program" and "lab" of UserInvocation.
/// The reply is {"lines": […]} or {"error": text, "kind": ErrorKind}. The request {"gdb": node number} starts
/// a GdbSession, and its reply is a GdbAccess.
class LabControl {
 public:
  /// `before_request`, if set, is called before each request. With `remount`, a node that a request restarts
  /// mounts its volumes again.
  LabControl(const fs::path& runtime_dir, Lab& lab, std::function<void()> before_request = {},
             bool remount = false);
  ~LabControl();
  LabControl(const LabControl&) = delete;
  LabControl& operator=(const LabControl&) = delete;

 private:
  void serve();
  nlohmann::json handle_request(const nlohmann::json& request);
  nlohmann::json start_gdb_session(int node);

  Lab& lab_;
  ManualFaults faults_;
  const std::function<void()> before_request_;
  const fs::path socket_path_;
  UniqueFd socket_;
  StopFd stop_;
  std::unique_ptr<GdbSession> gdb_;
  std::thread thread_;
};

/// Sends a request to the lab with this runtime directory. Returns the lines of the reply, or throws the
/// error in it. Throws ErrorKind::input if the lab has no control socket, as while it runs a C++ case, and
/// ErrorKind::timeout if there is no reply within `limit`.
std::vector<std::string> send_lab_request(const fs::path& runtime_dir, const nlohmann::json& request,
                                          std::optional<std::chrono::seconds> limit = {});

/// What gdb needs to attach to a node.
struct GdbAccess {
  fs::path socket;  ///< accepts one connection
  fs::path kernel_dir;
  std::string kernel_name;
};
/// Makes a lab wait for a connection of gdb to a node. Throws like send_lab_request().
GdbAccess request_gdb_access(const fs::path& runtime_dir, int node);

}  // namespace o2lab
