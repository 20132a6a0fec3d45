// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/node_exec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "base/error.h"
#include "base/wait.h"
#include "ssh/dropbear_for_test.h"
#include "ssh/ssh_stream.h"

namespace o2lab {
namespace node_exec_test {

TEST(PrefixedLines, PrefixesEachLineRegardlessOfChunkBoundaries) {
  PrefixedLines lines("node1: ");
  EXPECT_EQ(lines.feed("a\nb"), "node1: a\n");
  EXPECT_EQ(lines.feed("c"), "");
  EXPECT_EQ(lines.feed("\n\nd"), "node1: bc\nnode1: \n");
  EXPECT_EQ(lines.finish(), "node1: d\n");
  EXPECT_EQ(lines.finish(), "");
}

TEST(PrefixedLines, EndlessLineIsNotHeldInMemory) {
  PrefixedLines lines("node1: ");
  const std::string half(PrefixedLines::kMaxLineBytes / 2, 'x');
  EXPECT_EQ(lines.feed(half), "");
  EXPECT_TRUE(lines.feed(half) == "node1: " + half + half + "\n");
}

/// These tests use a real Dropbear server on loopback.
class SshStreamTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const std::string why = DropbearForTest::unavailable_reason(); !why.empty()) GTEST_SKIP() << why;
    server_.emplace();
  }
  std::optional<DropbearForTest> server_;
  StopFd gone_;
};

TEST_F(SshStreamTest, OutputComesWhileTheCommandRunsAndInputReachesIt) {
  std::mutex mutex;
  std::string out;
  SshStream stream(server_->target(), "echo began; cat; exit 3", [&](std::string_view bytes, bool) {
    const std::lock_guard lock(mutex);
    out += bytes;
  });
  CommandResult result;
  std::jthread runs([&] { result = stream.run(20s, std::nullopt, gone_); });
  WaitHub().wait("the first line", Deadline::in(20s), [&] {
    const std::lock_guard lock(mutex);
    return PredicateResult{out == "began\n", out};
  });
  const std::string much(3'000'000, 'x');
  EXPECT_TRUE(stream.write_stdin(much));
  stream.end_input();
  runs.join();
  EXPECT_EQ(result.exit_status, 3);
  EXPECT_EQ(out.size(), 6 + much.size());
  EXPECT_FALSE(stream.write_stdin("late"));
}

TEST_F(SshStreamTest, ACommandThatTakesTooLongIsEnded) {
  SshStream stream(server_->target(), "exec sleep 600", [](std::string_view, bool) {});
  try {
    stream.run(20s, 300ms, gone_);
    FAIL() << "it ended";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::timeout) << error.what();
  }
}

}  // namespace node_exec_test
}  // namespace o2lab
