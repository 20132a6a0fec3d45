// SPDX-License-Identifier: GPL-2.0-or-later
// Counts the o2net messages in the frames of the cluster network.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>

#include "net/frame.h"

namespace o2lab {

/// Follows the o2net headers (struct o2net_msg, fs/ocfs2/cluster/tcp.h) through each TCP stream. The count is
/// therefore independent of how TCP splits, merges, acknowledges or retransmits the data. Keepalives and the
/// status reply that each message gets are not counted.
class O2netMessageCounter {
 public:
  explicit O2netMessageCounter(uint16_t port) : port_(port) {}
  /// Frames must be added in the order in which they were sent. Frames of other protocols are ignored.
  void add_frame(Frame frame);
  uint64_t messages() const { return messages_; }

 private:
  /// One direction of a connection: source address and port, destination address and port.
  using Stream = std::tuple<uint32_t, uint16_t, uint32_t, uint16_t>;

  const uint16_t port_;
  std::map<Stream, uint32_t> next_header_sequence_;
  uint64_t messages_ = 0;
};

}  // namespace o2lab
