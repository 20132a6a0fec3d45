// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/tcp_segment.h"

namespace o2lab {

namespace {

uint32_t read_be32(Frame frame, size_t offset) {
  return static_cast<uint32_t>(read_be16(frame, offset)) << 16 | read_be16(frame, offset + 2);
}

}  // namespace

std::optional<TcpSegment> parse_tcp_segment(Frame frame) {
  if (frame.size() < kIpHeaderOffset + 20) return {};
  const bool ipv4 = read_be16(frame, 12) == 0x0800 && byte_at(frame, kIpHeaderOffset) >> 4 == 4;
  const bool first = (read_be16(frame, kIpHeaderOffset + 6) & 0x1fff) == 0;
  if (!ipv4 || !first || byte_at(frame, kIpHeaderOffset + 9) != kProtocolTcp) return {};
  const size_t ip_header = static_cast<size_t>(byte_at(frame, kIpHeaderOffset) & 0x0f) * 4;
  const size_t tcp = kIpHeaderOffset + ip_header;
  if (ip_header < 20 || frame.size() < tcp + kTcpHeaderSize) return {};
  TcpSegment segment;
  segment.tcp_header_offset = tcp;
  segment.source_address = read_be32(frame, kIpHeaderOffset + 12);
  segment.destination_address = read_be32(frame, kIpHeaderOffset + 16);
  segment.source_port = read_be16(frame, tcp);
  segment.destination_port = read_be16(frame, tcp + 2);
  segment.sequence = read_be32(frame, tcp + 4);
  segment.flags = byte_at(frame, tcp + 13);
  return segment;
}

}  // namespace o2lab
