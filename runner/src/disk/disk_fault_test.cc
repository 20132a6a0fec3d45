// SPDX-License-Identifier: GPL-2.0-or-later
// Tests rules on a real path: nbdkit with the o2lab filter, and qemu-io in place of a node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "disk/disk_path_for_test.h"

namespace o2lab {
namespace disk_fault_test {

using testing::ElementsAre;
using testing::HasSubstr;
using Action = DiskRule::Action;

constexpr uint64_t kMiB = 1 << 20;

class FaultyPath : public DiskPathTest {
 protected:
  void start_paths() override { path_ = start(1); }
  void end_paths() override { path_.reset(); }

  bool io(const std::vector<std::string>& commands) const {
    return DiskPathTest::io(*path_, commands).status.ok();
  }
  Process io_in_background(const std::vector<std::string>& commands) {
    return DiskPathTest::io_in_background(*path_, commands);
  }
  std::vector<DiskRequest> writes() const { return DiskPathTest::writes(*path_); }
  void wait_for_writes(size_t count) const { DiskPathTest::wait_for_writes(*path_, count); }
  std::vector<std::string> events() {
    std::vector<std::string> out;
    for (const Event& e : log_.since(0, [](const Event&) { return true; })) out.push_back(e.kind);
    return out;
  }

  std::unique_ptr<NbdkitDiskPath> path_;
};

TEST_F(FaultyPath, StaleReadsMissWhatAnotherNodeWrites) {
  const auto other = start(2);
  const auto other_writes = [&](const char* command) {
    return DiskPathTest::io(*other, {command}).status.ok();
  };
  ASSERT_TRUE(other_writes("write -P 1 0 4096"));
  const int rule = path_->set({.action = Action::stale}, "all");
  EXPECT_TRUE(io({"read -P 1 0 1024", "write -P 2 2048 512"}));
  ASSERT_TRUE(other_writes("write -P 3 0 4096"));
  EXPECT_TRUE(io({"read -P 1 0 1024", "read -P 2 2048 512"})) << "the data that this node last read or wrote";
  EXPECT_TRUE(io({"read -P 3 1024 1024"})) << "new to this node";
  EXPECT_TRUE(io({"write -z 0 512", "read -P 0 0 512", "read -P 1 512 512"}));
  path_->clear(rule);
  EXPECT_TRUE(io({"read -P 3 512 3584"}));
}

TEST_F(FaultyPath, DroppedWritesSucceedAndChangeNothing) {
  ASSERT_TRUE(io({"write -P 1 0 1024"}));
  const int rule = path_->set({.action = Action::drop}, "all");
  EXPECT_TRUE(io({"write -P 2 0 512", "write -z 512 512", "read -P 1 0 1024"}));
  path_->clear(rule);
  EXPECT_TRUE(io({"read -P 1 0 1024"}));
}

TEST_F(FaultyPath, CorruptedWritesLastAndCorruptedReadsDoNot) {
  ASSERT_TRUE(io({"write -P 1 0 512"}));
  const int rule = path_->set({.action = Action::corrupt}, "all");
  EXPECT_TRUE(io({"read -P 1 -l 511 0 512", "read -P 2 -s 511 -l 1 0 512", "write -P 5 512 512"}));
  path_->clear(rule);
  EXPECT_TRUE(io({"read -P 1 0 512", "read -P 5 -l 511 512 512", "read -P 6 -s 511 -l 1 512 512"}));
}

TEST_F(FaultyPath, RuleForOnePathLeavesTheOtherAlone) {
  const auto writes_on = [&](const char* path) {
    return run_program(qemu_io(*path_, {"write 0 512"}, path), Deadline::in(kIoTimeout)).status.ok();
  };
  path_->set({.action = Action::eio, .path = 2}, "all");
  EXPECT_TRUE(writes_on("1"));
  EXPECT_FALSE(writes_on("2"));
  path_->set({.action = Action::eio}, "all");
  EXPECT_FALSE(writes_on("1"));
  std::vector<int> logged;
  for (const DiskRequest& write : writes()) logged.push_back(write.path);
  EXPECT_THAT(logged, ElementsAre(1, 2, 1));
}

TEST_F(FaultyPath, LogsTheDataOfALargeSectorOnlyIfItIsAsShortAsAHeartbeat) {
  const auto large = start(2, 4096);
  const fs::path heartbeat = folder_ / "heartbeat";
  write_file(heartbeat, std::string(28, 'h') + std::string(4096 - 28, '\0'));
  const std::vector<std::string> commands{"write -s " + heartbeat.native() + " 0 4096",
                                          "write -P 7 4096 4096"};
  ASSERT_TRUE(DiskPathTest::io(*large, commands).status.ok());
  const std::vector<DiskRequest> logged = DiskPathTest::writes(*large);
  ASSERT_EQ(logged.size(), 2U);
  ASSERT_EQ(logged[0].content.size(), 4096U);
  EXPECT_EQ(logged[0].content[27], std::byte{'h'});
  EXPECT_TRUE(logged[1].content.empty());
  ASSERT_TRUE(io(commands));
  EXPECT_TRUE(writes().at(0).content.empty()) << "on 512-byte sectors, this is a write of eight sectors";
}

TEST_F(FaultyPath, RangeHangsWhileOtherRequestsComplete) {
  const int rule = path_->set({.offset = kMiB, .length = kMiB}, "range");
  std::vector<std::string> commands;
  // One less than the number of held requests that can fill QEMU's queue.
  for (unsigned i = 0; i < 14; ++i) commands.push_back(fmt::format("aio_write -P 7 {} 512", kMiB + i * 512));
  commands.insert(commands.end(), {"write -P 5 3M 512", "read -P 5 3M 512", "flush", "aio_flush"});
  Process behind = io_in_background(commands);
  wait_for_writes(15);
  // nbdkit logs from several threads, so the order may differ from that of the requests.
  const auto done = [&](bool inside) {
    const std::vector<DiskRequest> all = writes();
    return std::count_if(all.begin(), all.end(), [&](const DiskRequest& write) {
      return write.done() && (write.offset < 2 * kMiB) == inside;
    });
  };
  WaitHub().wait(
      "the write outside", Deadline::in(kIoTimeout),
      [&] {
        return PredicateResult{done(false) == 1, "unfinished"};
      },
      5ms);
  EXPECT_EQ(done(true), 0);
  EXPECT_FALSE(behind.poll());
  path_->clear(rule);
  EXPECT_TRUE(behind.wait(Deadline::in(kIoTimeout)));
  for (const DiskRequest& write : writes()) EXPECT_TRUE(write.done());
  EXPECT_THAT(events(), ElementsAre("disk_fault_on", "disk_fault_off"));
}

TEST_F(FaultyPath, ReportsWhenHeldRequestsFillQemusQueue) {
  const int rule = path_->set({.offset = kMiB, .length = kMiB}, "range");
  std::vector<std::string> commands;
  for (unsigned i = 0; i < 16; ++i) commands.push_back(fmt::format("aio_write -P 7 {} 512", kMiB + i * 512));
  commands.insert(commands.end(), {"write -P 5 3M 512", "aio_flush"});
  Process behind = io_in_background(commands);
  wait_for_held_requests(*path_, 16);
  path_->clear(rule);
  EXPECT_TRUE(behind.wait(Deadline::in(kIoTimeout)));
  EXPECT_THAT(events(), ElementsAre("disk_fault_on", "disk_path_full", "disk_fault_off"));
}

TEST_F(FaultyPath, HeldRequestsCompleteOnlyWhileHoldsAreBypassed) {
  path_->hang();
  path_->set({.offset = kMiB, .length = kMiB}, "range");
  Process held = io_in_background({"write -P 7 1M 512"});
  wait_for_writes(1);
  path_->bypass_holds(true);
  EXPECT_TRUE(held.wait(Deadline::in(kIoTimeout)));
  path_->bypass_holds(false);
  Process again = io_in_background({"write -P 7 1M 512"});
  wait_for_writes(2);
  EXPECT_FALSE(writes().back().done());
  EXPECT_FALSE(again.poll());
  path_->heal();
  EXPECT_TRUE(again.wait(Deadline::in(kIoTimeout)));
  EXPECT_THAT(events(), ElementsAre("disk_hang", "disk_fault_on", "disk_fault_off", "disk_released"));
}

TEST_F(FaultyPath, FaultCanBeRemovedWhileItIsBypassed) {
  const int rule = path_->set({.offset = kMiB, .length = kMiB}, "range");
  path_->bypass_holds(true);
  path_->bypass_holds(true);
  path_->clear(rule);
  path_->bypass_holds(false);
  EXPECT_FALSE(path_->faulty());
  EXPECT_TRUE(io({"write -P 7 1M 512"}));
}

TEST_F(FaultyPath, EioOutsideARange) {
  path_->set({.action = Action::eio, .offset = kMiB, .length = kMiB, .outside = true}, "rest");
  EXPECT_TRUE(io({"write -P 7 1M 512", "read -P 7 1M 512"}));
  EXPECT_FALSE(io({"write -P 7 3M 512"}));
  EXPECT_FALSE(io({"read 3M 512"}));
  path_->heal();
  EXPECT_TRUE(io({"write -P 7 3M 512"}));
  EXPECT_FALSE(path_->faulty());
}

TEST_F(FaultyPath, ADelayedWriteTakesItsTimeAndAReadDoesNot) {
  path_->set({.action = Action::delay, .reads = false, .delay = 300ms, .jitter = 100ms, .seed = 1}, "all");
  EXPECT_TRUE(io({"write -P 7 1M 512", "read -P 7 1M 512"}));
  const DiskRequest write = writes().at(0);
  ASSERT_TRUE(write.done());
  EXPECT_GE(*write.finished - write.at, 200ms);
}

TEST_F(FaultyPath, RateLimitDelaysRequests) {
  path_->set({.action = Action::rate, .reads = false, .bytes_per_second = 64 << 10}, "all");
  EXPECT_TRUE(io({"aio_write -P 7 1M 16k", "aio_write -P 7 2M 16k", "aio_flush"}));
  const std::vector<DiskRequest> two = writes();
  ASSERT_EQ(two.size(), 2U);
  // The requests have their own threads, so either one may reach the limiter first.
  const TimePoint start = std::min(two[0].at, two[1].at);
  EXPECT_GE(std::min(*two[0].finished, *two[1].finished) - start, 250ms);
  EXPECT_GE(std::max(*two[0].finished, *two[1].finished) - start, 500ms);
}

TEST_F(FaultyPath, ASmallWriteIsRecordedWithItsContentEvenWhenItFails) {
  const int failing = path_->set({.action = Action::eio, .reads = false}, "all");
  EXPECT_FALSE(io({"write -P 7 1M 512"}));
  path_->clear(failing);
  EXPECT_TRUE(io({"write -P 8 1M 512", "write -P 9 1M 1k"}));
  const std::vector<DiskRequest> seen = writes();
  ASSERT_EQ(seen.size(), 3U);
  EXPECT_EQ(seen[0].content, std::vector<std::byte>(512, std::byte{7}));
  EXPECT_EQ(seen[1].content, std::vector<std::byte>(512, std::byte{8}));
  EXPECT_TRUE(seen[2].content.empty());
}

TEST_F(FaultyPath, RulesCanBeSetAndClearedUnderLoad) {
  std::vector<std::string> many;
  for (int i = 0; i < 1000; ++i) many.push_back(fmt::format("write -q -P 1 {} 512", i * 512));
  Process behind = io_in_background(many);
  int rounds = 0;
  while (!behind.poll() && rounds < 300) {
    const int slow = path_->set({.action = Action::delay, .delay = 1ms}, "all");
    const int held = path_->set({.offset = 0, .length = kMiB, .outside = rounds % 2 == 0}, "some");
    path_->clear(slow);
    path_->clear(held);
    ++rounds;
  }
  const auto status = behind.wait(Deadline::in(kIoTimeout));
  EXPECT_TRUE(status && status->ok());
  EXPECT_GT(rounds, 0);
  EXPECT_EQ(writes().size(), 1000U);
}

TEST_F(FaultyPath, InvalidRuleIsRejectedAndThePathKeepsWorking) {
  EXPECT_THROW(path_->set({.action = Action::rate}, "all"), Error);
  EXPECT_THROW(path_->set({.action = Action::delay, .delay = 1s, .jitter = 2s}, "all"), Error);
  EXPECT_FALSE(path_->faulty());
  EXPECT_TRUE(io({"write -P 7 1M 512"}));
  path_->clear(99);
  EXPECT_THAT(events(), ElementsAre());
}

TEST_F(FaultyPath, DropLosesHeldWritesAndHealRestoresThePath) {
  path_->set({.offset = kMiB, .length = kMiB}, "range");
  path_->set({.action = Action::delay, .delay = 1h}, "all");
  Process behind = io_in_background({"write -P 7 1M 512"});
  wait_for_writes(1);
  path_->discard_all_writes();
  EXPECT_TRUE(behind.wait(Deadline::in(kIoTimeout)));
  EXPECT_EQ(writes()[0].error, "EIO");
  EXPECT_FALSE(io({"write -P 8 1M 512"}));
  path_->heal();
  EXPECT_TRUE(io({"read -P 0 1M 512", "write -P 9 1M 512"}));
}

TEST_F(FaultyPath, ClearingARuleAfterHealIsNotAnError) {
  const int rule = path_->set({.action = Action::eio}, "all");
  path_->heal();
  path_->clear(rule);
  EXPECT_TRUE(io({"read 0 512"}));
}

}  // namespace disk_fault_test
}  // namespace o2lab
