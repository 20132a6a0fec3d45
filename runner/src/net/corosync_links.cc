// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/corosync_links.h"

#include <fmt/format.h>

#include "net/tcp_segment.h"

namespace o2lab {

constexpr int kSecondOctetOfLink0 = 77;

std::string corosync_link_prefix(int link) {
  return fmt::format("10.{}.0.", kSecondOctetOfLink0 + link);
}

std::optional<int> corosync_link_of(Frame frame) {
  constexpr uint16_t kIpv4 = 0x0800, kArp = 0x0806;
  const uint16_t type = read_be16(frame, 12);
  const size_t target = kEthernetHeaderBytes + (type == kArp ? 24 : 16);
  if ((type != kIpv4 && type != kArp) || frame.size() < target + 4 || byte_at(frame, target) != 10) return {};
  const int link = byte_at(frame, target + 1) - kSecondOctetOfLink0;
  return link >= 0 && link < kMaxCorosyncLinks ? std::optional(link) : std::nullopt;
}

}  // namespace o2lab
