// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the IPv4 and TCP headers of an Ethernet frame.
#pragma once

#include <optional>

#include "net/frame.h"

namespace o2lab {

inline constexpr size_t kIpHeaderOffset = kEthernetHeaderBytes;
inline constexpr uint32_t kTcpHeaderSize = 20;
inline constexpr uint8_t kProtocolTcp = 6;

inline uint8_t byte_at(Frame frame, size_t offset) {
  return std::to_integer<uint8_t>(frame[offset]);
}

inline uint16_t read_be16(Frame frame, size_t offset) {
  return static_cast<uint16_t>(byte_at(frame, offset) << 8 | byte_at(frame, offset + 1));
}

/// Offsets and fields of the headers in a frame with a TCP segment over IPv4 (RFC 791, RFC 9293).
struct TcpSegment {
  size_t ip_header_offset = kEthernetHeaderBytes;
  size_t tcp_header_offset = 0;
  uint32_t source_address = 0;
  uint32_t destination_address = 0;
  uint16_t source_port = 0;
  uint16_t destination_port = 0;
  uint32_t sequence = 0;
  uint8_t flags = 0;  ///< as in the header: FIN 1, SYN 2, RST 4, PSH 8, ACK 16

  bool is_initial_syn() const { return (flags & 0x12) == 0x02; }  ///< SYN without ACK
  bool uses_port(uint16_t port) const { return source_port == port || destination_port == port; }
};

/// Parses a frame; empty when it has no TCP header over IPv4, as in fragments after the first.
std::optional<TcpSegment> parse_tcp_segment(Frame frame);

}  // namespace o2lab
