// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/message_decoder.h"

#include <algorithm>

namespace o2lab {

void MessageDecoder::pair_with_request(ClusterMessage& message) {
  if (!message.id) return;
  if (!message.is_reply)
    open_requests_[{message.from, message.to, *message.id}] = message.fields;
  else if (auto request = open_requests_.extract({message.to, message.from, *message.id}))
    message.fields.merge(request.mapped());
}

std::vector<ClusterMessage> MessageDecoder::add_frame(Frame frame) {
  const std::optional<TcpSegment> segment = parse_tcp_segment(frame);
  if (!segment) return {};
  const MessageProtocol* protocol = protocol_on_port(segment->destination_port);
  if (protocol == nullptr) protocol = protocol_on_port(segment->source_port);
  if (protocol == nullptr || !has_valid_checksums(frame, *segment)) return {};
  if (segment->has_syn()) streams_[segment->stream()] = {segment->sequence + 1};
  if (const auto peer = streams_.find(segment->stream().reversed());
      peer != streams_.end() && segment->has_ack())
    peer->second.acknowledged = segment->acknowledged;
  if (segment->payload.empty()) return {};
  ByteStream& stream = streams_.try_emplace(segment->stream(), ByteStream{segment->sequence}).first->second;
  stream.add_segment(segment->sequence, segment->payload);

  std::vector<ClusterMessage> out;
  Frame rest = stream.bytes;
  while (rest.size() >= protocol->header_bytes) {
    const size_t length = protocol->packet_length(rest);
    if (length > rest.size()) break;
    if (auto message = length > 0 ? protocol->decode(rest.first(length)) : std::nullopt) {
      if (const auto dead = message->fields.find("dead"); dead != message->fields.end())
        dead->second = std::to_string(numbers_.node_of(std::stoi(dead->second)));
      // The last byte of an address is the N of nodeN.
      message->from = static_cast<int>(segment->source_address & 0xff);
      message->to = static_cast<int>(segment->destination_address & 0xff);
      message->begin = stream.next - static_cast<uint32_t>(rest.size());
      message->end = message->begin + static_cast<uint32_t>(length);
      pair_with_request(*message);
      out.push_back(std::move(*message));
    }
    // If the decoder has started within a packet, it searches for the next header.
    rest = rest.subspan(std::max<size_t>(length, 1));
  }
  stream.bytes.erase(stream.bytes.begin(), stream.bytes.end() - std::ssize(rest));
  return out;
}

}  // namespace o2lab
