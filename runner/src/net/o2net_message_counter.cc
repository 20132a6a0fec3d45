// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/o2net_message_counter.h"

#include <algorithm>

#include "net/tcp_segment.h"

namespace o2lab {

namespace {

constexpr uint32_t kO2netHeaderBytes = 24;
/// The header begins with the magic number and the length of the data, each in 16 bits.
constexpr size_t kO2netMagicAndLengthBytes = 4;
/// The magic numbers are consecutive: message, status, keepalive request, keepalive response.
constexpr uint16_t kO2netMessageMagic = 0xfa55, kO2netLastMagic = 0xfa58;

/// Returns the data of the segment, without the padding of a short Ethernet frame.
Frame tcp_payload(Frame frame, const TcpSegment& segment) {
  const size_t header_bytes = static_cast<size_t>(byte_at(frame, segment.tcp_header_offset + 12) >> 4) * 4;
  const size_t begin = segment.tcp_header_offset + header_bytes;
  const size_t end = std::min(frame.size(), kIpHeaderOffset + read_be16(frame, kIpHeaderOffset + 2));
  return begin < end ? frame.subspan(begin, end - begin) : Frame();
}

}  // namespace

void O2netMessageCounter::add_frame(Frame frame) {
  const std::optional<TcpSegment> segment = parse_tcp_segment(frame);
  if (!segment || !segment->uses_port(port_)) return;
  const Frame payload = tcp_payload(frame, *segment);
  if (payload.empty()) return;
  const Stream stream{segment->source_address, segment->source_port, segment->destination_address,
                      segment->destination_port};
  uint32_t& next_header = next_header_sequence_.try_emplace(stream, segment->sequence).first->second;
  // If a header was missed, start again at this segment: o2net sends each message in one call, so most
  // segments begin with a header.
  if (static_cast<int32_t>(next_header - segment->sequence) < 0) next_header = segment->sequence;
  for (size_t at = next_header - segment->sequence; at + kO2netMagicAndLengthBytes <= payload.size();
       at = next_header - segment->sequence) {
    const uint16_t magic = read_be16(payload, at);
    if (magic < kO2netMessageMagic || magic > kO2netLastMagic) return;
    if (magic == kO2netMessageMagic) ++messages_;
    next_header += kO2netHeaderBytes + read_be16(payload, at + 2);
  }
}

}  // namespace o2lab
