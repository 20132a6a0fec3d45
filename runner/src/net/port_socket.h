// SPDX-License-Identifier: GPL-2.0-or-later
// The socket of one switch port.
#pragma once

#include <vector>

#include "base/fd.h"
#include "net/frame.h"

namespace o2lab {

/// The unix socket to which a node's QEMU connects at each start (`-netdev stream`). Each frame is preceded
/// by its length, as 32 bits in network byte order. Never blocks; not thread-safe.
class PortSocket {
 public:
  /// Listens at `path`. `epoll` outlives this object, and reports `tag` whenever serve() has work.
  PortSocket(fs::path path, int epoll, uint64_t tag);

  const fs::path& path() const { return path_; }

  /// Accepts a new QEMU connection, writes pending output, and returns the frames that have arrived. The
  /// frames are valid until the next call of serve() or send().
  std::span<const Frame> serve();
  struct Sent {
    size_t frames = 0;
    size_t bytes = 0;
  };
  /// Sends frames to the node's QEMU and returns how much was accepted. Frames are dropped whole if no QEMU
  /// is connected or if QEMU has stopped reading.
  Sent send(std::span<const Frame> frames);

 private:
  bool accept();
  void disconnect();
  void update_epoll(int operation, int fd, uint32_t events) const;
  Sent buffer_frames(std::span<const Frame> frames);
  /// Writes pending output. Returns false if QEMU has closed the connection.
  bool flush();
  void receive();

  fs::path path_;
  int epoll_;
  uint64_t epoll_tag_;
  UniqueFd listener_, qemu_connection_;
  std::vector<std::byte> receive_buffer_, send_buffer_;
  size_t consumed_bytes_ = 0,
         received_bytes_ = 0;  ///< bytes of receive_buffer_ already returned as frames, and bytes received
  bool waiting_for_writable_ = false;
  std::vector<Frame> received_frames_;
};

}  // namespace o2lab
