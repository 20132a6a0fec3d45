// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the frames of the cluster network into messages, for costs, triggers and reports.
#pragma once

#include <tuple>

#include "base/node_numbers.h"
#include "net/byte_stream.h"
#include "net/cluster_message.h"
#include "net/tcp_segment.h"

namespace o2lab {

/// Reassembles each TCP stream as its receiver does. The messages are therefore the same however TCP splits,
/// merges, reorders or repeats the data.
class MessageDecoder {
 public:
  MessageDecoder() = default;
  explicit MessageDecoder(NodeNumbers numbers) : numbers_(std::move(numbers)) {}

  /// Returns the messages that this frame completes. Corrupted frames and those of other protocols are
  /// ignored.
  std::vector<ClusterMessage> add_frame(Frame frame);

 private:
  void pair_with_request(ClusterMessage& message);

  NodeNumbers numbers_;
  std::map<TcpStream, ByteStream> streams_;
  /// The fields of the requests without a reply, by sender, receiver and ID.
  std::map<std::tuple<int, int, uint32_t>, std::map<std::string, std::string>> open_requests_;
};

}  // namespace o2lab
