// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers for testing the switch without QEMU.
#pragma once

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>

#include <string>

#include "base/clock.h"
#include "base/error.h"
#include "base/files/paths.h"
#include "net/switch.h"

namespace o2lab {

/// A temporary directory whose path is short enough for sockets.
struct SocketFolder {
  ~SocketFolder() {
    std::error_code ignored;
    fs::remove_all(path, ignored);
  }
  const fs::path path = make_runtime_dir();
};

/// Stands in for QEMU at a switch port.
class FakeQemu {
 public:
  explicit FakeQemu(const Port& port) : fd_(connect_unix(port.socket)) {}

  static std::string with_length(const std::string& frame) {
    const uint32_t length = htonl(static_cast<uint32_t>(frame.size()));
    return std::string(reinterpret_cast<const char*>(&length), sizeof length) + frame;
  }
  bool send_bytes(const std::string& bytes) const {
    return ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) >= 0;
  }
  bool send(const std::string& frame) const { return send_bytes(with_length(frame)); }
  /// The next frame; empty when none comes in time.
  std::string receive(Duration within = 5s) const {
    pollfd p{fd_.get(), POLLIN, 0};
    if (::poll(&p, 1, Deadline::in(within).poll_ms(60'000)) <= 0) return {};
    uint32_t length = 0;
    if (::recv(fd_.get(), &length, sizeof length, MSG_WAITALL) <= 0) return {};
    std::string frame(ntohl(length), '\0');
    const ssize_t n = ::recv(fd_.get(), frame.data(), frame.size(), MSG_WAITALL);
    frame.resize(n > 0 ? static_cast<size_t>(n) : 0);
    return frame;
  }

 private:
  UniqueFd fd_;
};

/// The address of node N's cluster interface, as six raw bytes.
inline std::string mac_of(int node) {
  return std::string("\x52\x54\x00\xcc\x00", 5) + static_cast<char>(node);
}
inline const std::string kBroadcast(6, '\xff');

inline std::string frame_of(const std::string& to, const std::string& from, const std::string& payload) {
  return to + from + "\x88\xb5" + payload;
}

}  // namespace o2lab
