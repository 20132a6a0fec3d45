// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the frames of the cluster network into messages, for costs, triggers and reports.
#pragma once

#include <list>
#include <tuple>

#include "net/cluster_message.h"
#include "net/tcp_segment.h"

namespace o2lab {

/// Reassembles each TCP stream as its receiver does. The messages are therefore the same however TCP splits,
/// merges, reorders or repeats the data.
class MessageDecoder {
 public:
  /// Returns the messages that this frame completes. Corrupted frames and those of other protocols are
  /// ignored.
  std::vector<ClusterMessage> add_frame(Frame frame);

 private:
  struct Stream {
    uint32_t next = 0;                  ///< the sequence number after `bytes`
    std::vector<std::byte> bytes = {};  ///< the start of an incomplete packet
    std::list<std::pair<uint32_t, std::vector<std::byte>>> early =
        {};  ///< segments after a gap, with their sequence numbers
    std::optional<uint32_t> acknowledged = {};

    void add_segment(uint32_t sequence, Frame payload);
  };
  void pair_with_request(ClusterMessage& message);

  std::map<TcpStream, Stream> streams_;
  /// The fields of the requests without a reply, by sender, receiver and ID.
  std::map<std::tuple<int, int, uint32_t>, std::map<std::string, std::string>> open_requests_;
};

}  // namespace o2lab
