// SPDX-License-Identifier: GPL-2.0-or-later
// Builds packets of the lock managers, and frames that carry them, for unit tests.
#pragma once

#include "net/tcp_segment.h"
#include "net/tcp_segment_for_test.h"

namespace o2lab {

inline std::string o2net_packet(int type, const std::string& body, int id = 0, char magic = 0x55) {
  std::string out{'\xfa',
                  magic,
                  static_cast<char>(body.size() >> 8),
                  static_cast<char>(body.size()),
                  static_cast<char>(type >> 8),
                  static_cast<char>(type)};
  out.resize(23);
  return out + static_cast<char>(id) + body;
}

inline std::string finalize_packet(int stage, int id = 0) {
  return o2net_packet(518, {1, 4, static_cast<char>(stage - 1), 0, 0, 0, 0, 0}, id);
}

/// Node 1 listens on `port`.
inline std::vector<std::byte> frame_between(int from, int to, uint32_t sequence, const std::string& payload,
                                            uint16_t port = 7777, int flags = kAck) {
  std::string text =
      (from == 1 ? tcp_frame(port, 40000, flags, sequence) : tcp_frame(40000, port, flags, sequence)) +
      payload;
  text[29] = static_cast<char>(from);
  text[33] = static_cast<char>(to);
  const Frame bytes = std::as_bytes(std::span(text));
  std::vector<std::byte> out(bytes.begin(), bytes.end());
  update_length_and_checksums(out, 34);
  return out;
}

}  // namespace o2lab
