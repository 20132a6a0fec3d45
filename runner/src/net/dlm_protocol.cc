// SPDX-License-Identifier: GPL-2.0-or-later
// Decodes the packets of fs/dlm, in the protocol versions 3.1 and 3.2 (fs/dlm/dlm_internal.h).
#include <bit>

#include "net/cluster_message.h"
#include "net/tcp_segment.h"

namespace o2lab {

namespace {

constexpr size_t kDlmHeaderBytes = 16, kDlmOptsBytes = 24, kDlmRcomBytes = 48, kDlmMessageBytes = 88;
enum DlmCommand : uint8_t { kDlmMessage = 1, kDlmRcom, kDlmOpts, kDlmAck, kDlmFin };

/// Offsets in struct dlm_message.
constexpr size_t kDlmOwnId = 28, kDlmRemoteId = 32, kDlmGrantedMode = 68, kDlmRequestedMode = 72,
                 kDlmBastMode = 76, kDlmResult = 84;

struct DlmType {
  const char* kind;
  size_t id_offset = 0, mode_offset = 0;
  bool has_name = false, is_reply = false;
};
constexpr DlmType dlm_reply_to(const char* kind, size_t id_offset = kDlmRemoteId) {
  return {kind, id_offset, 0, false, true};
}
/// In the order of DLM_MSG_*, from 1. CONVERT has no ID, because a down-conversion gets no reply.
constexpr DlmType kDlmTypes[] = {
    {"REQUEST", kDlmOwnId, kDlmRequestedMode, true},
    {"CONVERT", 0, kDlmRequestedMode},
    {"UNLOCK", kDlmOwnId},
    {"CANCEL", kDlmOwnId},
    dlm_reply_to("REQUEST"),
    dlm_reply_to("CONVERT", 0),
    dlm_reply_to("UNLOCK"),
    dlm_reply_to("CANCEL"),
    {"GRANT", 0, kDlmGrantedMode},
    {"BAST", 0, kDlmBastMode},
    {"LOOKUP", kDlmOwnId, 0, true},
    {"REMOVE", 0, 0, true},
    dlm_reply_to("LOOKUP", kDlmOwnId),
    {"PURGE"},
};
/// In the order of DLM_RCOM_*, from 1. Their replies follow in the same order.
constexpr const char* kDlmRcomKinds[] = {"RCOM_STATUS", "RCOM_NAMES", "RCOM_LOOKUP", "RCOM_LOCK"};

size_t dlm_packet_length(Frame header) {
  constexpr size_t kMaxPacketBytes = 4096;
  const size_t length = read_le32(header, 12) & 0xffff;
  const uint8_t command = byte_at(header, 14);
  const bool is_valid = read_le32(header, 0) >> 16 == 3 && command >= kDlmMessage && command <= kDlmFin;
  return is_valid && length >= kDlmHeaderBytes && length <= kMaxPacketBytes ? length : 0;
}

std::optional<ClusterMessage> decode_dlm_message(Frame packet) {
  const uint32_t index = read_le32(packet, kDlmHeaderBytes) - 1;
  if (index >= std::size(kDlmTypes)) return std::nullopt;
  const DlmType& type = kDlmTypes[index];
  ClusterMessage out{.kind = type.kind, .is_reply = type.is_reply};
  if (type.id_offset != 0) out.id = read_le32(packet, type.id_offset);
  if (type.mode_offset != 0)
    out.fields["mode"] = lock_mode_name(static_cast<int>(read_le32(packet, type.mode_offset)));
  if (type.has_name) out.fields["lock"] = printable_lock_name(packet.subspan(kDlmMessageBytes));
  // -DLM_ECANCEL and -DLM_EUNLOCK, which are below all errors, report success.
  if (const auto result = static_cast<int>(read_le32(packet, kDlmResult)); type.is_reply && result > -0x10000)
    out.status = result;
  return out;
}

std::optional<ClusterMessage> decode_dlm_recovery_command(Frame packet) {
  constexpr size_t kKinds = std::size(kDlmRcomKinds);
  const uint32_t index = read_le32(packet, kDlmHeaderBytes) - 1, result = read_le32(packet, 20);
  if (index >= 2 * kKinds) return std::nullopt;
  ClusterMessage out{
      .kind = kDlmRcomKinds[index % kKinds], .is_reply = index >= kKinds, .id = read_le32(packet, 24)};
  if (out.is_reply && static_cast<int>(result) < 0) {
    out.status = static_cast<int>(result);
  } else if (index == kKinds) {
    // DLM_RS_* has two bits for each stage: this node has finished it, and all nodes have.
    constexpr const char* kStages[] = {"none", "nodes", "directory", "locks", "done"};
    out.fields["stage"] = kStages[(std::bit_width(result & 0xff) + 1) / 2];
  }
  return out;
}

std::optional<ClusterMessage> decode_dlm_packet(Frame packet) {
  if (byte_at(packet, 14) == kDlmOpts && packet.size() >= kDlmOptsBytes) {
    const size_t inner = kDlmOptsBytes + (read_le32(packet, kDlmHeaderBytes) >> 16);
    if (inner + kDlmHeaderBytes > packet.size()) return std::nullopt;
    packet = packet.subspan(inner);
  }
  const uint8_t command = byte_at(packet, 14);
  if (command == kDlmMessage && packet.size() >= kDlmMessageBytes) return decode_dlm_message(packet);
  if (command == kDlmRcom && packet.size() >= kDlmRcomBytes) return decode_dlm_recovery_command(packet);
  if (command == kDlmFin) return ClusterMessage{.kind = "FIN"};
  return std::nullopt;
}

}  // namespace

const MessageProtocol& dlm_protocol() {
  static const MessageProtocol protocol = [] {
    MessageProtocol out{"fs/dlm",          21064,
                        kDlmHeaderBytes,   dlm_packet_length,
                        decode_dlm_packet, {{"FIN", {}}, {"RCOM_STATUS", {"stage"}}}};
    for (const char* kind : kDlmRcomKinds) out.keys_by_kind.try_emplace(kind);
    for (const DlmType& type : kDlmTypes) {
      std::vector<std::string>& keys = out.keys_by_kind[type.kind];
      if (type.has_name) keys.emplace_back("lock");
      if (type.mode_offset != 0) keys.emplace_back("mode");
    }
    return out;
  }();
  return protocol;
}

}  // namespace o2lab
