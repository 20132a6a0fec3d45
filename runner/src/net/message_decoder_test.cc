// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/message_decoder.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "net/messages_for_test.h"

namespace o2lab::message_decoder_test {

std::string dlm_packet(char command, size_t bytes, char type, const std::string& rest = "") {
  std::string out{2, 0, 3, 0};
  out.resize(bytes);
  out[12] = static_cast<char>(bytes + rest.size());
  out[14] = command;
  out[16] = type;
  return out + rest;
}

struct Sample {
  std::string bytes, text;  ///< no text: the packet is no message
};
std::vector<Sample> samples_for(uint16_t port) {
  if (port == 7777)
    return {
        {finalize_packet(2), "FINALIZE_RECO dead=4 stage=2"},
        {o2net_packet(500, std::string{1, 9, 0, 0, 0, 0, 0, 0} + "$RECOVERYxx"), "MASTER_REQUEST $RECOVERY"},
        {o2net_packet(510, finalize_packet(1) + std::string(900, 'x')), "QUERY_JOIN"},
        {o2net_packet(517, "", 0, 0x56), "reply to BEGIN_RECO"},
        {o2net_packet(0, "", 0, 0x57), ""}};
  return {{dlm_packet(1, 88, 11, "       2      1a"), "LOOKUP 2/1a"},
          {dlm_packet(3, 24, 1, dlm_packet(1, 88, 9)), "GRANT mode=NL"},
          {dlm_packet(2, 48, 2), "RCOM_NAMES"},
          {dlm_packet(2, 48, 5), "reply to RCOM_STATUS stage=none"},
          {dlm_packet(4, 24, 0), ""}};
}

TEST(MessageDecoder, SplitRepeatedReorderedAndCorruptedSegmentsGiveTheSameMessages) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const uint16_t port = seed % 2 == 0 ? 7777 : 21064;
    const std::vector<Sample> samples = samples_for(port);
    std::string stream;
    std::vector<std::string> expected, seen;
    for (int i = 0; i < 20; ++i) {
      const Sample& sample = samples[random() % samples.size()];
      stream += sample.bytes;
      if (!sample.text.empty()) expected.push_back(sample.text);
    }
    const auto first = static_cast<uint32_t>(UINT32_MAX - random() % 2000);
    const auto part = [&](size_t at, size_t bytes) {
      return frame_between(2, 1, first + static_cast<uint32_t>(at), stream.substr(at, bytes), port);
    };
    std::vector<std::vector<std::byte>> frames;
    for (size_t at = 0, bytes = 0; at < stream.size(); at += bytes) {
      bytes = 1 + random() % 150;
      std::vector<std::byte>& corrupted = frames.emplace_back(part(at, bytes));
      corrupted[random() % corrupted.size()] ^= std::byte{1} << random() % 8;
      frames.push_back(part(at, bytes));
      if (random() % 3 == 0) frames.push_back(part(random() % (at + 1), 300));
    }
    if (seed % 4 >= 2) std::ranges::shuffle(frames, random);
    MessageDecoder decoder;
    decoder.add_frame(frame_between(2, 1, first - 1, "", port, kSyn));
    for (const auto& frame : frames)
      for (const ClusterMessage& message : decoder.add_frame(frame)) seen.push_back(message.text());
    ASSERT_EQ(seen, expected) << "seed " << seed;
  }
}

TEST(MessageDecoder, FindsTheNextMessageAfterDamagedPackets) {
  for (unsigned seed = 0; seed < 400; ++seed) {
    std::mt19937 random(seed);
    const uint16_t port = seed % 2 == 0 ? 7777 : 21064;
    const std::vector<Sample> samples = samples_for(port);
    std::string stream;
    for (Sample sample : samples) {
      sample.bytes[random() % 24] = static_cast<char>(random());
      stream += sample.bytes;
    }
    // A damaged length swallows at most one packet of the largest size.
    stream = stream.substr(random() % 20) + std::string(4096, 'x') + samples[0].bytes;
    const std::vector<ClusterMessage> messages =
        MessageDecoder().add_frame(frame_between(2, 1, 5, stream, port));
    ASSERT_FALSE(messages.empty()) << "seed " << seed;
    ASSERT_EQ(messages.back().text(), samples[0].text) << "seed " << seed;
  }
}

TEST(MessageDecoder, AReplyHasTheFieldsOfItsRequest) {
  MessageDecoder decoder;
  EXPECT_TRUE(decoder.add_frame(frame_between(1, 3, 1, finalize_packet(1), 22)).empty());
  decoder.add_frame(frame_between(1, 3, 1, finalize_packet(1, 7) + finalize_packet(2, 8)));
  const ClusterMessage reply =
      decoder
          .add_frame(
              frame_between(3, 1, 1, o2net_packet(518, "", 7, 0x56).replace(12, 4, "\xff\xff\xff\xea")))
          .at(0);
  EXPECT_EQ(reply.text(), "reply to FINALIZE_RECO dead=4 stage=1");
  EXPECT_EQ(std::tuple(reply.from, reply.to, reply.status), std::tuple(3, 1, -EINVAL));
}

TEST(MessageDecoder, SkipsAGapThatTheReceiverHasAcknowledged) {
  MessageDecoder decoder;
  decoder.add_frame(frame_between(1, 2, UINT32_MAX - 500, finalize_packet(1)));
  decoder.add_frame(frame_between(2, 1, 1, ""));  // acknowledges everything before 0
  EXPECT_EQ(decoder.add_frame(frame_between(1, 2, 0, finalize_packet(2))).size(), 1U);
}

}  // namespace o2lab::message_decoder_test
