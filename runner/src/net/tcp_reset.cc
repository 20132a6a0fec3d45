// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/tcp_reset.h"

#include "net/tcp_segment.h"

namespace o2lab {

namespace {

using Bytes = std::vector<std::byte>;

void put16(Bytes& bytes, size_t offset, uint32_t value) {
  bytes[offset] = static_cast<std::byte>(value >> 8 & 0xff);
  bytes[offset + 1] = static_cast<std::byte>(value & 0xff);
}

/// Sums the 16-bit words from offset `from` to `to`, for an Internet checksum. The range must have an even
/// length.
uint32_t sum_16bit_words(const Bytes& bytes, size_t from, size_t to) {
  uint32_t total = 0;
  for (size_t i = from; i + 1 < to; i += 2)
    total += static_cast<uint32_t>(byte_at(bytes, i) << 8 | byte_at(bytes, i + 1));
  return total;
}

uint32_t fold_internet_checksum(uint32_t total) {
  while (total >> 16 != 0) total = (total & 0xffff) + (total >> 16);
  return ~total & 0xffff;
}

}  // namespace

std::vector<std::byte> as_tcp_reset(Frame frame) {
  const std::optional<TcpSegment> segment = parse_tcp_segment(frame);
  if (!segment) return {};
  const size_t tcp = segment->tcp_header_offset;
  const size_t ip_header = tcp - kIpHeaderOffset;
  const size_t end = tcp + kTcpHeaderSize;
  Bytes out(frame.begin(), frame.begin() + static_cast<std::ptrdiff_t>(end));
  put16(out, kIpHeaderOffset + 2, static_cast<uint32_t>(ip_header + kTcpHeaderSize));
  put16(out, kIpHeaderOffset + 10, 0);
  put16(out, kIpHeaderOffset + 10, fold_internet_checksum(sum_16bit_words(out, kIpHeaderOffset, tcp)));
  out[tcp + 12] = std::byte{5 << 4};  // header length in 32-bit words: no options
  out[tcp + 13] = std::byte{0x14};    // RST, ACK
  for (size_t i = 14; i < kTcpHeaderSize; ++i) out[tcp + i] = std::byte{0};
  // The checksum also covers the addresses, the protocol and the length (pseudo header).
  put16(out, tcp + 16,
        fold_internet_checksum(sum_16bit_words(out, kIpHeaderOffset + 12, kIpHeaderOffset + 20) +
                               kProtocolTcp + kTcpHeaderSize + sum_16bit_words(out, tcp, end)));
  return out;
}

}  // namespace o2lab
