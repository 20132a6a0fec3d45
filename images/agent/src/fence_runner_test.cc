// SPDX-License-Identifier: GPL-2.0-or-later
// Tests fencing when two volumes of one watch lose the same node.
#include <fcntl.h>

#include "test/testing.h"
#include "watch.h"

namespace o2member {
namespace {

/// A volume with two nodes, seen from node 1.
class FakeVolume : NoOpActions {
 public:
  explicit FakeVolume(FenceRunner& fences) : fences_(fences) {
    const NodeSet both(0b110);
    protocol_.start(both, both, 7);
    protocol_.on_quorum_change(true, {});
    protocol_.on_view_change(both, both, {}, {}, {});
  }
  void lose(Clock::time_point now) {
    now_ = now;
    protocol_.on_view_change(NodeSet(0b010), {}, {}, NodeSet(0b100), now);
  }
  void tick(Clock::time_point now) {
    now_ = now;
    protocol_.tick(now);
  }
  void deliver(const FenceRunner::Result& result, Clock::time_point now) {
    now_ = now;
    pending_fences_.deliver(result, protocol_, now);
  }
  int requests = 0, successes = 0;

 private:
  bool send(const Message& message) override {
    successes += message.type == Message::Type::fence_succeeded ? 1 : 0;
    return true;
  }
  bool fence(uint32_t node, uint32_t request_id, Clock::time_point lost_at) override {
    ++requests;
    pending_fences_.add(node, request_id, lost_at);
    const bool submitted = fences_.request(node, "node2", lost_at, now_);
    EXPECT_TRUE(submitted);
    return submitted;
  }

  FenceRunner& fences_;
  PendingFences pending_fences_;
  Clock::time_point now_{};
  MembershipProtocol protocol_{*this, 1, {.rejoin = Milliseconds(0)}};
};

/// The fence command records each run and then blocks on a FIFO until the test releases it. A test can run
/// two commands.
class FenceRunnerTest : public DirectoryTest {
 protected:
  FenceRunnerTest() {
    for (const char* gate : {"/a", "/b"}) make_fifo(gate);
  }
  std::string command() const {
    // Each run has its own FIFO, because two readers of one FIFO would split a line between them.
    return "f() { g=" + dir_ + "/a; mkdir $g.taken 2>/dev/null || g=" + dir_ + "/b; echo $1 >>" + dir_ +
           "/runs; read word <$g; [ $word = good ]; }; f";
  }
  /// Releases one command and delivers its result to both volumes.
  void finish_command(const char* word, Clock::time_point now) {
    const std::string gate = dir_ + (++finished_ == 1 ? "/a" : "/b");
    int fd = -1;
    for (int tries = 0; fd < 0 && tries < 6000; ++tries) {
      fd = ::open(gate.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
      if (fd < 0) ::poll(nullptr, 0, 10);
    }
    ASSERT_GE(fd, 0) << "no command has started within a minute";
    const std::string line = std::string(word) + "\n";
    EXPECT_EQ(::write(fd, line.data(), line.size()), static_cast<ssize_t>(line.size()));
    ::close(fd);
    ASSERT_TRUE(is_readable_in_a_minute(fences_.descriptor()));
    FenceRunner::Result result{};
    if (!fences_.next_result(result)) return;
    for (FakeVolume* volume : {&first_, &second_}) volume->deliver(result, now);
    EXPECT_FALSE(fences_.next_result(result)) << "each result is reported once";
  }
  int runs() const {
    return static_cast<int>(split_lines(system_host().read_trimmed(dir_ + "/runs")).size());
  }
  static Clock::time_point at(int second) { return Clock::time_point{} + seconds(second); }

  int finished_ = 0;
  FenceRunner fences_{command()};
  FakeVolume first_{fences_}, second_{fences_};
};

TEST_F(FenceRunnerTest, OneCommandServesBothVolumes) {
  first_.lose(at(1));
  second_.lose(at(1));
  EXPECT_EQ(first_.requests + second_.requests, 2);
  finish_command("good", at(3));
  EXPECT_EQ(first_.successes, 1);
  EXPECT_EQ(second_.successes, 1);
  EXPECT_EQ(runs(), 1);
}

TEST_F(FenceRunnerTest, FailureReachesBothVolumesAndIsRetriedWithOneCommand) {
  first_.lose(at(1));
  second_.lose(at(1));
  finish_command("bad", at(2));
  EXPECT_EQ(first_.successes + second_.successes, 0);
  first_.tick(at(4));
  second_.tick(at(4));
  finish_command("good", at(5));
  EXPECT_EQ(first_.successes, 1);
  EXPECT_EQ(second_.successes, 1);
  EXPECT_EQ(runs(), 2);
}

TEST_F(FenceRunnerTest, CommandStartedBeforeAVolumeLostTheNodeDoesNotCountForIt) {
  first_.lose(at(1));
  second_.lose(at(2));
  // The result of the first of the two commands is discarded.
  finish_command("good", at(3));
  finish_command("good", at(4));
  EXPECT_EQ(first_.successes, 1);
  EXPECT_EQ(second_.successes, 1);
  EXPECT_EQ(runs(), 2);
}

}  // namespace
}  // namespace o2member
