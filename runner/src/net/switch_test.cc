// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/switch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "base/wait.h"
#include "net/fake_qemu_for_test.h"
#include "net/pcapng_for_test.h"

namespace o2lab {
namespace switch_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ThreeNodes : public testing::Test {
 protected:
  EventLog log_;
  SocketFolder sockets_;
  Switch switch_{&log_, sockets_.path};
  FakeQemu one_{switch_.add_port(1)};
  FakeQemu two_{switch_.add_port(2)};
  FakeQemu three_{switch_.add_port(3)};

  /// Lets the switch learn the address of every node.
  void introduce() {
    for (const auto& [node, qemu] : {std::pair(1, &one_), std::pair(2, &two_), std::pair(3, &three_)}) {
      const std::string hello = frame_of(kBroadcast, mac_of(node), "hello");
      qemu->send(hello);
      for (const FakeQemu* other : {&one_, &two_, &three_}) {
        if (other == qemu) continue;
        EXPECT_EQ(other->receive(), hello);
      }
    }
  }
  /// Checks that nothing else is on its way to `qemu`: a frame sent now by `sender` must arrive next.
  void expect_next_is_from(const FakeQemu& qemu, int node, const FakeQemu& sender, int from) {
    const std::string mark = frame_of(mac_of(node), mac_of(from), "mark");
    sender.send(mark);
    EXPECT_EQ(qemu.receive(), mark);
  }
  std::vector<Event> events(const std::string& kind) {
    return log_.since(0, [&](const Event& e) { return e.source == "switch" && e.kind == kind; });
  }
};

TEST_F(ThreeNodes, FloodsUnknownAddressesAndForwardsLearnedOnes) {
  const std::string unknown = frame_of(mac_of(2), mac_of(1), "who are you");
  one_.send(unknown);
  EXPECT_EQ(two_.receive(), unknown);
  EXPECT_EQ(three_.receive(), unknown);
  introduce();
  const std::string known = frame_of(mac_of(2), mac_of(1), "there you are");
  one_.send(known);
  EXPECT_EQ(two_.receive(), known);
  expect_next_is_from(three_, 3, two_, 2);
  EXPECT_EQ(switch_.pair_stats(1, 2).frames, 3U);
  EXPECT_EQ(switch_.pair_stats(1, 3).frames, 2U);
}

TEST_F(ThreeNodes, ObserverSeesEachFrameOnceUntilItIsRemoved) {
  int frames = 0;
  switch_.set_frame_observer([&](Frame) { ++frames; });
  introduce();
  switch_.set_frame_observer({});
  introduce();
  EXPECT_EQ(frames, 3);
}

TEST_F(ThreeNodes, NeverSendsAFrameBack) {
  introduce();
  one_.send(frame_of(mac_of(1), mac_of(1), "to myself"));
  one_.send(frame_of(kBroadcast, mac_of(1), "to all"));
  expect_next_is_from(one_, 1, two_, 2);
}

TEST_F(ThreeNodes, DropsOneDirectionOnly) {
  introduce();
  switch_.set_policy(1, 2, {.drop = true});
  one_.send(frame_of(mac_of(2), mac_of(1), "lost"));
  const std::string all = frame_of(kBroadcast, mac_of(1), "lost for node 2");
  one_.send(all);
  EXPECT_EQ(three_.receive(), all);
  expect_next_is_from(two_, 2, three_, 3);
  expect_next_is_from(one_, 1, two_, 2);
  EXPECT_EQ(switch_.pair_stats(1, 2).dropped_by_policy, 2U);
  EXPECT_EQ(switch_.pair_stats(2, 1).dropped_by_policy, 0U);

  switch_.clear_policies();
  expect_next_is_from(two_, 2, one_, 1);
}

TEST_F(ThreeNodes, ResetPolicyAffectsOnlyTcpInOneDirection) {
  introduce();
  // An IPv4 header without options, protocol TCP, and a TCP header with ACK.
  std::string segment = mac_of(2) + mac_of(1) + std::string("\x08\0\x45", 3) + std::string(39, '\0');
  segment[23] = 6;
  segment[47] = 0x10;
  switch_.set_policy(1, 2, {.reset = true});
  one_.send(segment);
  const std::string reset = two_.receive();
  ASSERT_EQ(reset.size(), segment.size());
  EXPECT_EQ(reset.substr(0, 12), segment.substr(0, 12));
  EXPECT_EQ(reset[47], 0x14) << "RST, ACK";
  expect_next_is_from(two_, 2, one_, 1);
  EXPECT_EQ(switch_.pair_stats(1, 2).reset_by_policy, 1U);
  switch_.clear_policies();
  one_.send(segment);
  EXPECT_EQ(two_.receive(), segment);
  EXPECT_EQ(events("link_policy")[0].fields.dump(), R"({"drop":false,"from":1,"reset":true,"to":2})");
}

TEST_F(ThreeNodes, LogsAnEventOnlyWhenThePolicyChanges) {
  switch_.set_policy(1, 2, {.drop = true});
  switch_.set_policy(1, 2, {.drop = true});
  switch_.set_policy(2, 1, {});
  switch_.clear_policies();
  switch_.clear_policies();
  const std::vector<Event> changes = events("link_policy");
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_EQ(changes[0].node, 1);
  EXPECT_EQ(changes[0].fields.dump(), R"({"drop":true,"from":1,"to":2})");
  EXPECT_EQ(changes[1].fields.dump(), R"({"drop":false,"from":1,"to":2})");
}

TEST_F(ThreeNodes, OnlyItsUserCanConnect) {
  const fs::file_status socket = fs::status(switch_.port(1).socket);
  EXPECT_EQ(socket.type(), fs::file_type::socket);
  EXPECT_EQ(socket.permissions(), fs::perms::owner_read | fs::perms::owner_write);
}

TEST_F(ThreeNodes, RuntsAreCountedAndGoNowhere) {
  introduce();
  one_.send("");
  one_.send("short");
  expect_next_is_from(two_, 2, one_, 1);
  EXPECT_EQ(switch_.port_stats(1).runts, 2U);
  EXPECT_EQ(switch_.port_stats(1).frames, 2U);
}

TEST_F(ThreeNodes, AFrameMayArriveInTwoPieces) {
  introduce();
  const std::string frame = frame_of(mac_of(2), mac_of(1), "cut");
  const std::string bytes = FakeQemu::with_length(frame);
  for (size_t cut = 1; cut < bytes.size(); ++cut) {
    one_.send_bytes(bytes + bytes.substr(0, cut));
    ASSERT_EQ(two_.receive(), frame);
    one_.send_bytes(bytes.substr(cut));
    ASSERT_EQ(two_.receive(), frame) << cut;
  }
  one_.send_bytes(bytes.substr(0, 7));
  one_ = FakeQemu(switch_.port(1));  // killed within a frame
  expect_next_is_from(two_, 2, one_, 1);
}

TEST_F(ThreeNodes, NodeThatDoesNotReadLosesWholeFramesAndBlocksNoOther) {
  introduce();
  const std::string frame = frame_of(mac_of(2), mac_of(1), std::string(50'001, 'x'));
  for (int i = 0; i < 1000; ++i) one_.send(frame);
  expect_next_is_from(three_, 3, one_, 1);
  const LinkStats stats = switch_.pair_stats(1, 2);
  EXPECT_GT(stats.dropped_other, 0U);
  EXPECT_EQ(stats.frames + stats.dropped_other, 1001U);
  for (uint64_t i = 1; i < stats.frames; ++i) ASSERT_TRUE(two_.receive() == frame) << i;
  expect_next_is_from(two_, 2, one_, 1);
}

TEST_F(ThreeNodes, RestartedQemuReconnectsToTheSamePort) {
  introduce();
  { const FakeQemu gone = std::move(three_); }
  two_.send(frame_of(mac_of(3), mac_of(2), "to nobody"));
  // Wait until the switch has forwarded the frame, otherwise the next QEMU on that port would receive it.
  expect_next_is_from(one_, 1, two_, 2);
  EXPECT_EQ(switch_.port_stats(2).frames, 3U);
  three_ = FakeQemu(switch_.port(3));
  expect_next_is_from(three_, 3, one_, 1);
  expect_next_is_from(one_, 1, three_, 3);
}

TEST_F(ThreeNodes, CaptureHasEveryFrameOnceAndMarksDroppedOnes) {
  const fs::path file = fs::path(testing::TempDir()) / fmt::format("o2lab-switch-{}.pcapng", ::getpid());
  const int64_t before = to_ns(Clock::now());
  switch_.start_capture(file);
  introduce();
  switch_.set_policy(1, 2, {.drop = true});
  switch_.set_policy(1, 3, {.drop = true});
  one_.send(frame_of(kBroadcast, mac_of(1), "unheard"));
  WaitHub().wait(
      "the frame", Deadline::in(20s),
      [&] {
        return PredicateResult{switch_.port_stats(1).frames == 2, ""};
      },
      1ms);
  expect_next_is_from(one_, 1, two_, 2);
  switch_.add_port(4);
  switch_.stop_capture();
  const int64_t after = to_ns(Clock::now());

  const Capture capture = read_capture(file);
  fs::remove(file);
  EXPECT_TRUE(capture.whole);
  EXPECT_THAT(capture.interfaces, ElementsAre("node1", "node2", "node3", "node4"));
  ASSERT_EQ(capture.packets.size(), 5U);
  EXPECT_EQ(capture.packets[1].interface, 1U);
  EXPECT_EQ(capture.packets[1].data, frame_of(kBroadcast, mac_of(2), "hello"));
  EXPECT_EQ(capture.packets[1].comment, "");
  EXPECT_EQ(capture.packets[3].comment, "dropped by policy to node2, dropped by policy to node3");
  for (const Capture::Packet& packet : capture.packets) {
    EXPECT_GE(packet.wall_ns, before);
    EXPECT_LE(packet.wall_ns, after);
  }
}

TEST_F(ThreeNodes, AFullDiskEndsTheCaptureAndNotTheSwitch) {
  switch_.start_capture("/dev/full");
  const std::string large = frame_of(mac_of(2), mac_of(1), std::string(60'000, 'x'));
  for (int i = 0; i < 10; ++i) {
    one_.send(large);
    EXPECT_EQ(two_.receive(), large);
  }
  WaitHub().wait("the event", Deadline::in(5s), [&] {
    return PredicateResult{!events("capture_failed").empty(), "none"};
  });
  switch_.stop_capture();
  ASSERT_EQ(events("capture_failed").size(), 1U);
  EXPECT_THAT(events("capture_failed")[0].fields.dump(), HasSubstr("No space left on device"));
  expect_next_is_from(two_, 2, one_, 1);
}

TEST_F(ThreeNodes, UnknownNodesAreInputErrors) {
  EXPECT_THROW(switch_.set_policy(1, 4, {}), Error);
  EXPECT_THROW(switch_.set_policy(2, 2, {}), Error);
  EXPECT_THROW(switch_.add_port(3), Error);
  EXPECT_THROW(switch_.add_port(0), Error);
  EXPECT_THAT(events("link_policy"), IsEmpty());
}

// The sender never has more frames in flight than fit into a receive buffer of default size, so any loss is
// the switch's fault.
TEST_F(ThreeNodes, PassesAHundredThousandFramesWithoutLossAndInOrder) {
  introduce();
  constexpr uint32_t kFrames = 100'000;
  constexpr uint32_t kWindow = 40;
  const auto numbered = [](uint32_t i) { return frame_of(mac_of(2), mac_of(1), fmt::format("{:204}", i)); };
  for (uint32_t first = 0; first < kFrames; first += kWindow) {
    for (uint32_t i = first; i < first + kWindow; ++i) one_.send(numbered(i));
    for (uint32_t i = first; i < first + kWindow; ++i) ASSERT_EQ(two_.receive(), numbered(i));
  }
  EXPECT_EQ(switch_.pair_stats(1, 2).dropped_other, 0U);
}

TEST(Switch, PolicyIsSetAtOnceUnderFullLoadAndDestructionDoesNotWaitForTheTrafficToEnd) {
  std::atomic<bool> stop = false;
  std::thread sender;
  Duration longest{};
  TimePoint requested_at;
  {
    EventLog log;
    SocketFolder sockets;
    Switch ethernet(&log, sockets.path);
    const Port one = ethernet.add_port(1);
    ethernet.add_port(2);
    std::atomic<bool> running = false;
    sender = std::thread([&stop, &running, one] {
      const FakeQemu qemu(one);
      const std::string frame = frame_of(kBroadcast, mac_of(1), std::string(1000, 'x'));
      for (qemu.send(frame), running = true; !stop;) qemu.send(frame);
    });
    WaitHub().wait(
        "traffic", Deadline::in(10s),
        [&] {
          return PredicateResult{running, "none"};
        },
        1ms);
    for (int i = 0; i < 200; ++i) {
      const TimePoint start = Clock::now();
      ethernet.set_policy(1, 2, {.drop = i % 2 == 0});
      longest = std::max<Duration>(longest, Clock::now() - start);
    }
    requested_at = Clock::now();
  }
  const Duration ended = Clock::now() - requested_at;
  stop = true;
  sender.join();
  EXPECT_LT(longest, 500ms);
  EXPECT_LT(ended, 2s);
  RecordProperty("longest_set_policy_us", static_cast<int>(longest.count() / 1000));
}

}  // namespace switch_test
}  // namespace o2lab
