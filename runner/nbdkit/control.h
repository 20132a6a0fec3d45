// SPDX-License-Identifier: GPL-2.0-or-later
// The server for the filter's control socket, through which the runner sets and clears disk faults.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// The server of the control socket. It serves any number of clients, one command at a time. Each command and
/// each reply is one line.
class ControlServer {
 public:
  using Handler = std::function<std::string(const std::string&)>;

  /// Throws ErrorKind::infra if the socket cannot be created.
  ControlServer(const std::string& socket, Handler handler);
  ~ControlServer();
  ControlServer(const ControlServer&) = delete;
  ControlServer& operator=(const ControlServer&) = delete;

 private:
  struct Client {
    UniqueFd fd;
    std::string partial_line;
  };
  void run_server_loop() noexcept;
  void poll_once();
  /// Reads from a client and replies to its complete commands. Returns false if the client must be
  /// disconnected.
  bool serve_client(Client& client);

  Handler handler_;
  UniqueFd listener_;
  std::vector<Client> clients_;
  StopFd stop_;
  std::thread thread_;
};

}  // namespace o2lab
