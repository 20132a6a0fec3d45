// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/dlm_capture.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "net/byte_stream.h"
#include "net/pcapng.h"
#include "net/tcp_segment.h"

namespace o2lab {

namespace {

class DlmCaptureReader {
 public:
  DlmCaptureReader(const std::function<void(const DlmWireEvent&)>& visit, const NodeNumbers& numbers)
      : visit_(visit), numbers_(numbers) {}

  void add_frame(TimePoint at, Frame frame, std::string_view comment) {
    constexpr uint8_t kProtocolSctp = 132;
    constexpr size_t kSctpHeaderBytes = 12;
    now_ = at;
    if (const std::optional<TcpSegment> segment = parse_tcp_segment(frame)) {
      if (select(frame, segment->tcp_header_offset, false)) add_tcp_segment(*segment, comment);
      return;
    }
    if (!ipv4_sender_of(frame) || byte_at(frame, kIpHeaderOffset + 9) != kProtocolSctp) return;
    const bool is_fragment = (read_be16(frame, kIpHeaderOffset + 6) & 0x3fff) != 0;
    const size_t header = kIpHeaderOffset + size_t{byte_at(frame, kIpHeaderOffset) & 0x0fU} * 4;
    const size_t end = std::min(frame.size(), kIpHeaderOffset + read_be16(frame, kIpHeaderOffset + 2));
    if (is_fragment || header + kSctpHeaderBytes > end || !select(frame, header, true)) return;
    if (!comment.empty()) emit(DlmWireEvent::Kind::disturbed, sender_);
    for (Frame rest = frame.first(end).subspan(header + kSctpHeaderBytes); rest.size() >= 4;) {
      const size_t length = read_be16(rest, 2);
      if (length < 4 || length > rest.size()) return;
      add_sctp_chunk(rest.first(length));
      rest = rest.subspan(std::min(rest.size(), (length + 3) / 4 * 4));
    }
  }

 private:
  /// An SCTP association may use the addresses of both links, so an end has the number of its node.
  using End = std::pair<int, uint16_t>;
  struct Direction {
    std::optional<ByteStream> stream = {};
    bool is_at_header = false;  ///< false while the reader searches for the start of a packet
  };
  struct Connection {
    int number = 0;
    bool is_sctp = false;
    TimePoint opened_at = TimePoint::min();
    std::map<End, Direction> by_sender = {};
  };

  /// Selects the connection of the frame. Returns false if the frame does not belong to fs/dlm.
  bool select(Frame frame, size_t ports, bool is_sctp) {
    sender_ = {byte_at(frame, kIpHeaderOffset + 15), read_be16(frame, ports)};
    receiver_ = {byte_at(frame, kIpHeaderOffset + 19), read_be16(frame, ports + 2)};
    if (sender_.second != kDlmPort && receiver_.second != kDlmPort) return false;
    connection_ = &connections_[std::minmax(sender_, receiver_)];
    if (connection_->number == 0) *connection_ = {++connection_count_, is_sctp};
    return true;
  }

  void open_direction(bool opens_connection, const std::optional<ByteStream>& stream) {
    if (opens_connection) *connection_ = {++connection_count_, connection_->is_sctp, now_};
    connection_->by_sender[sender_] = {stream, true};
  }

  void add_tcp_segment(const TcpSegment& segment, std::string_view comment) {
    constexpr uint8_t kTcpFin = 1;
    if (segment.has_syn()) open_direction(segment.is_initial_syn(), ByteStream{segment.sequence + 1});
    if (!comment.empty()) emit(DlmWireEvent::Kind::disturbed, sender_);
    if (segment.has_reset() || comment.find("reset") != std::string_view::npos)
      emit(DlmWireEvent::Kind::reset, sender_);
    if (segment.has_reset()) return;
    if (segment.has_ack()) acknowledge(segment.acknowledged);
    if (!segment.payload.empty()) add_data(segment.sequence, segment.payload);
    if ((segment.flags & kTcpFin) != 0) emit(DlmWireEvent::Kind::closed, sender_);
  }

  /// RFC 9260, section 3.
  void add_sctp_chunk(Frame chunk) {
    enum : uint8_t { kData = 0, kInit = 1, kSack = 3, kAbort = 6 };
    constexpr size_t kDataHeaderBytes = 16;
    const uint8_t type = byte_at(chunk, 0);
    if (type == kData && chunk.size() > kDataHeaderBytes)
      add_data(read_be32(chunk, 4), chunk.subspan(kDataHeaderBytes));
    // A repeated INIT gets an INIT ACK with another first number, so the first DATA chunk supplies that.
    if (type == kInit) open_direction(true, std::nullopt);
    if (type == kSack && chunk.size() >= 8) acknowledge(read_be32(chunk, 4) + 1);
    if (type == kAbort) emit(DlmWireEvent::Kind::reset, sender_);
  }

  void acknowledge(uint32_t next) {
    std::optional<ByteStream>& stream = connection_->by_sender[receiver_].stream;
    if (!stream) return;
    stream->acknowledged = next;
    stream->append_early_segments();
    // The capture began with a retransmission. A FIN of TCP takes one sequence number.
    if (sequence_distance(stream->next, next) > (connection_->is_sctp ? 0 : 1))
      stream = ByteStream{.next = next, .numbers_segments = connection_->is_sctp, .has_lost_data = true};
    emit_packets(receiver_);
  }

  void add_data(uint32_t sequence, Frame payload) {
    std::optional<ByteStream>& stream = connection_->by_sender[sender_].stream;
    if (!stream) stream = ByteStream{sequence, connection_->is_sctp};
    stream->add_segment(sequence, payload);
    emit_packets(sender_);
  }

  void emit_packets(const End& sender) {
    Direction& direction = connection_->by_sender[sender];
    if (std::exchange(direction.stream->has_lost_data, false)) {
      direction.is_at_header = false;
      emit(DlmWireEvent::Kind::gap, sender);
    }
    std::vector<std::byte>& bytes = direction.stream->bytes;
    Frame rest = bytes;
    while (rest.size() >= kDlmHeaderBytes) {
      const size_t length = dlm_packet_length(rest);
      if (length > rest.size()) break;
      DlmWireEvent event = event_of(DlmWireEvent::Kind::packet, sender);
      event.error = length == 0 ? "its header is invalid"
                                : dlm_packet_error(rest.first(length), numbers_.number_of(event.from));
      if (event.error.empty()) {
        event.packet = parse_dlm_packet(rest.first(length)).value_or(DlmPacket());
        event.digest = std::hash<std::string_view>()({reinterpret_cast<const char*>(rest.data()), length});
        visit_(event);
      } else if (direction.is_at_header) {
        event.kind = DlmWireEvent::Kind::malformed;
        event.error += "\nits first bytes:";
        for (size_t i = 0; i < std::min<size_t>(rest.size(), 48); ++i)
          event.error += fmt::format("{}{:02x}", i % 4 == 0 ? " " : "", byte_at(rest, i));
        visit_(event);
      }
      direction.is_at_header = event.error.empty() || (direction.is_at_header && length > 0);
      rest = rest.subspan(direction.is_at_header ? length : 1);
    }
    bytes.erase(bytes.begin(), bytes.end() - std::ssize(rest));
  }

  DlmWireEvent event_of(DlmWireEvent::Kind kind, const End& sender) const {
    return {.kind = kind,
            .at = now_,
            .from = sender.first,
            .to = (sender == sender_ ? receiver_ : sender_).first,
            .connection = connection_->number,
            .connected_at = connection_->opened_at,
            .is_sctp = connection_->is_sctp};
  }

  void emit(DlmWireEvent::Kind kind, const End& sender) { visit_(event_of(kind, sender)); }

  const std::function<void(const DlmWireEvent&)>& visit_;
  const NodeNumbers& numbers_;
  std::map<std::pair<End, End>, Connection> connections_;
  int connection_count_ = 0;
  // The frame that is being read.
  TimePoint now_;
  End sender_, receiver_;
  Connection* connection_ = nullptr;
};

}  // namespace

void read_dlm_capture(const fs::path& file, const std::function<void(const DlmWireEvent&)>& visit,
                      const NodeNumbers& numbers) {
  DlmCaptureReader reader(visit, numbers);
  read_pcapng(file, [&](int64_t lab_ns, Frame frame, std::string_view comment) {
    reader.add_frame(from_ns(lab_ns), frame, comment);
  });
}

}  // namespace o2lab
