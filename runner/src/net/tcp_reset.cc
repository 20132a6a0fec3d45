// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/tcp_reset.h"

#include "net/tcp_segment.h"

namespace o2lab {

std::vector<std::byte> as_tcp_reset(Frame frame) {
  const std::optional<TcpSegment> segment = parse_tcp_segment(frame);
  if (!segment) return {};
  const size_t tcp = segment->tcp_header_offset;
  std::vector<std::byte> out(frame.data(), frame.data() + tcp + kTcpHeaderSize);
  out[tcp + 12] = std::byte{5 << 4};  // header length in 32-bit words: no options
  out[tcp + 13] = std::byte{0x14};    // RST, ACK
  for (size_t i = 14; i < kTcpHeaderSize; ++i) out[tcp + i] = std::byte{0};
  update_length_and_checksums(out, tcp);
  return out;
}

}  // namespace o2lab
