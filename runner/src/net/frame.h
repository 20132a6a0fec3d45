// SPDX-License-Identifier: GPL-2.0-or-later
// Ethernet frames, MAC addresses, and the switch's address table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <unordered_map>

namespace o2lab {

/// One Ethernet frame from the destination address on, without the checksum.
using Frame = std::span<const std::byte>;

/// Size of the destination address, source address and EtherType.
constexpr size_t kEthernetHeaderBytes = 14;
constexpr size_t kEthernetHeader = kEthernetHeaderBytes;  ///< earlier name
/// The largest frame that QEMU handles (NET_BUFSIZE).
constexpr size_t kMaxFrameBytes = 4096 + 65536;
constexpr size_t kMaxFrame = kMaxFrameBytes;  ///< earlier name

/// An Ethernet address in the low 48 bits, first byte on the wire highest.
using Mac = uint64_t;

/// Returns the MAC address at byte `offset` of the frame. The frame must contain a complete Ethernet header.
inline Mac mac_at(Frame frame, size_t offset) {
  Mac mac = 0;
  for (const std::byte b : frame.subspan(offset, 6)) mac = mac << 8 | static_cast<Mac>(b);
  return mac;
}
inline Mac destination_of(Frame frame) {
  return mac_at(frame, 0);
}
inline Mac source_of(Frame frame) {
  return mac_at(frame, 6);
}
/// Broadcast or multicast (IEEE 802: lowest bit of the first byte).
inline bool is_multicast_or_broadcast(Mac mac) {
  return (mac >> 40 & 1) != 0;
}
inline constexpr auto& is_group = is_multicast_or_broadcast;  ///< earlier name

/// The port on which each address was last seen. Entries do not age: ports exist as long as the switch, and
/// an address that moves is learned again from its first frame.
class MacTable {
 public:
  /// Limits the memory that a guest can use up by sending from ever new addresses.
  static constexpr size_t kMaxEntries = 4096;

  void learn(Mac mac, size_t port) {
    if (is_multicast_or_broadcast(mac)) return;
    if (ports_.size() >= kMaxEntries && ports_.count(mac) == 0) return;
    ports_[mac] = port;
  }
  /// Returns the port on which `mac` was last seen, or null for an unknown, multicast or broadcast address.
  const size_t* find(Mac mac) const {
    const auto it = ports_.find(mac);
    return it == ports_.end() ? nullptr : &it->second;
  }

 private:
  std::unordered_map<Mac, size_t> ports_;
};

}  // namespace o2lab
