// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/o2net_message_counter.h"

#include <gtest/gtest.h>

#include "net/tcp_segment_for_test.h"

namespace o2lab::o2net_message_counter_test {

constexpr char kMessage = 0x55, kStatus = 0x56, kKeepalive = 0x57;

std::string o2net_bytes(char magic, const std::string& data = "") {
  return std::string{'\xfa', magic, '\0', static_cast<char>(data.size())} + std::string(20, '\0') + data;
}

class O2netMessageCounterTest : public testing::Test {
 protected:
  void send(uint32_t sequence, const std::string& payload, uint16_t from = 40000, uint16_t to = 7777) {
    std::string frame = tcp_frame(from, to, kAck, sequence) + payload;
    frame[17] = static_cast<char>(40 + payload.size());
    counter_.add_frame(std::as_bytes(std::span(frame)));
  }
  O2netMessageCounter counter_{7777};
};

TEST_F(O2netMessageCounterTest, IgnoresAcknowledgementsRepliesKeepalivesAndOtherPorts) {
  send(1, "");
  send(1, o2net_bytes(kKeepalive));
  send(25, o2net_bytes(kStatus));
  send(1, o2net_bytes(kMessage), 40000, 22);
  EXPECT_EQ(counter_.messages(), 0U);
  send(49, o2net_bytes(kMessage, "data"));
  send(49, o2net_bytes(kMessage, "data"), 7777, 40000);
  EXPECT_EQ(counter_.messages(), 2U);
}

TEST_F(O2netMessageCounterTest, CountsMergedSplitAndRetransmittedMessagesOnce) {
  const std::string data_like_a_header = o2net_bytes(kMessage);
  const std::string stream =
      o2net_bytes(kStatus) + o2net_bytes(kMessage, data_like_a_header) + o2net_bytes(kMessage);
  const uint32_t first = UINT32_MAX - 30;
  send(first, stream.substr(0, 48));
  send(first + 48, stream.substr(48));
  send(first, stream);
  EXPECT_EQ(counter_.messages(), 2U);
}

TEST_F(O2netMessageCounterTest, RecoversIfItStartsWithinAMessage) {
  send(100, "end of a message");
  send(116, o2net_bytes(kMessage));
  EXPECT_EQ(counter_.messages(), 1U);
}

}  // namespace o2lab::o2net_message_counter_test
