// SPDX-License-Identifier: GPL-2.0-or-later
#include "job_runner.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include <fstream>

#include "superblock_reader.h"
#include "test/testing.h"
#include "watch.h"

namespace o2member {
namespace {

constexpr Milliseconds kLong{600'000};

Helper::Result wait_result(Helper& helper) {
  Helper::Result result{};
  for (;;) {
    const bool readable = is_readable_in_a_minute(helper.descriptor());
    EXPECT_TRUE(readable);
    // That the process is gone is readable, too.
    if (helper.next(result) || !readable) return result;
  }
}

using HelperTest = DirectoryTest;

TEST_F(HelperTest, TheExitStatusIsTheProof) {
  Helper helper(shell_command("test node2 ="), kLong);
  ASSERT_TRUE(helper.ask(2, 7, "node2"));
  Helper::Result result = wait_result(helper);
  EXPECT_EQ(result.node, 2U);
  EXPECT_EQ(result.ticket, 7U);
  EXPECT_TRUE(result.success);
  ASSERT_TRUE(helper.ask(3, 8, "node3"));
  result = wait_result(helper);
  EXPECT_EQ(result.node, 3U);
  EXPECT_FALSE(result.success);
  EXPECT_FALSE(helper.next(result)) << "each is told once";
}

TEST_F(HelperTest, ACommandThatIsNotThereOrDiesProvesNothing) {
  Helper missing(shell_command("/nowhere/fence"), kLong);
  ASSERT_TRUE(missing.ask(2, 1, "node2"));
  EXPECT_FALSE(wait_result(missing).success);
  Helper killed(shell_command("kill -9 $$;"), kLong);
  ASSERT_TRUE(killed.ask(2, 1, "node2"));
  EXPECT_FALSE(wait_result(killed).success);
}

TEST_F(HelperTest, OneThatHangsKeepsNoOtherBack) {
  const std::string gate = make_fifo();
  Helper helper(shell_command("f() { [ \"$1\" = node3 ] || read line <" + gate + "; }; f"), kLong);
  ASSERT_TRUE(helper.ask(2, 1, "node2"));
  ASSERT_TRUE(helper.ask(3, 2, "node3"));
  EXPECT_EQ(wait_result(helper).node, 3U);
  std::ofstream(gate) << "go\n";
  EXPECT_EQ(wait_result(helper).node, 2U);
}

TEST_F(HelperTest, OneThatTakesTooLongHasFailedAndIsGone) {
  Helper helper(shell_command("sleep 600; true"), Milliseconds(50));
  ASSERT_TRUE(helper.ask(2, 1, "node2"));
  const Helper::Result result = wait_result(helper);
  EXPECT_EQ(result.ticket, 1U);
  EXPECT_FALSE(result.success);
}

// A process that is traced cannot be reaped before its tracer has seen its end: as one that waits for a disk,
// it stays after it was killed.
TEST_F(HelperTest, OneThatCannotBeEndedHasFailedOnce) {
  const std::string fifo = make_fifo();
  Helper helper(shell_command("echo $$ >" + fifo + "; exec sleep 600; true"), Milliseconds(1000));
  ASSERT_TRUE(helper.ask(2, 1, "node2"));
  pid_t pid = 0;
  std::ifstream(fifo) >> pid;
  if (::ptrace(PTRACE_SEIZE, pid, nullptr, nullptr) != 0) GTEST_SKIP() << "nobody may be traced here";
  Helper::Result result = wait_result(helper);
  EXPECT_EQ(result.ticket, 1U);
  EXPECT_FALSE(result.success);
  ASSERT_EQ(::waitpid(pid, nullptr, __WALL), pid);
  ASSERT_TRUE(helper.ask(2, 2, "node2"));
  std::ifstream(fifo) >> pid;
  EXPECT_EQ(wait_result(helper).ticket, 2U) << "each is told once";
}

TEST_F(HelperTest, NamesArePassedWhole) {
  Helper helper(shell_command("[ $# -eq 1 ] && test 'a b' = "), kLong);
  EXPECT_FALSE(helper.ask(2, 1, std::string(64, 'n').c_str())) << "never a part of a name";
  EXPECT_TRUE(helper.ask(2, 1, std::string(63, 'n').c_str()));
  EXPECT_FALSE(wait_result(helper).success);
}

TEST_F(HelperTest, AProcessThatDiesIsReplacedAndNothingAskedIsLost) {
  const std::string first = dir_ + "/first";
  Helper helper(
      [&](const char* /*name*/) {
        if (::mkdir(first.c_str(), 0700) != 0) return 0;
        ::kill(::getppid(), SIGKILL);
        for (;;) ::pause();  // it goes with the process
      },
      kLong);
  ASSERT_TRUE(helper.ask(2, 9, "node2"));
  const Helper::Result result = wait_result(helper);
  EXPECT_EQ(result.node, 2U);
  EXPECT_EQ(result.ticket, 9U);
  EXPECT_TRUE(result.success) << "done again";
}

TEST_F(HelperTest, WhatRunsGoesWithTheWatch) {
  const std::string fifo = make_fifo();
  auto helper = std::make_unique<Helper>(shell_command("exec 3>" + fifo + "; sleep 600; true"), kLong);
  ASSERT_TRUE(helper->ask(2, 1, "node2"));
  const int end = ::open(fifo.c_str(), O_RDONLY | O_CLOEXEC);
  helper.reset();
  char byte = 0;
  EXPECT_EQ(::read(end, &byte, 1), 0) << "everybody who had it open is gone";
  ::close(end);
}

// Corosync takes a process for alive as long as any other has its connection.
TEST_F(HelperTest, NothingThatTheWatchHasOpenStaysOpenWithIt) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const Helper helper(shell_command("true"), kLong);
  ::close(ends[1]);
  char byte = 0;
  EXPECT_EQ(::read(ends[0], &byte, 1), 0);
  ::close(ends[0]);
}

std::string score_of(const std::string& process) {
  return system_host().text_of("/proc/" + process + "/oom_score_adj");
}

TEST_F(HelperTest, OnlyTheProcessIsSparedWhenMemoryIsShort) {
  const std::string before = score_of("self");
  Helper helper(
      [&](const char* /*name*/) {
        if (score_of("self") != before) return 1;
        // Who may not lower it has the same for both.
        return score_of(std::to_string(::getppid())) == "-1000" || !set_oom_score("-1000") ? 0 : 2;
      },
      kLong);
  ASSERT_TRUE(helper.ask(2, 1, "node2"));
  EXPECT_TRUE(wait_result(helper).success);
}

TEST_F(HelperTest, ACallerThatHangsIsKilled) {
  const pid_t caller = ::fork();
  if (caller == 0) {
    const Helper helper(shell_command("true"), kLong, Milliseconds(1));
    ::alarm(60);
    ::pause();
    ::_exit(0);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(caller, &status, 0), caller);
  EXPECT_EQ(WTERMSIG(status), SIGKILL);
}

TEST_F(HelperTest, AReadThatHangsIsNotWaitedFor) {
  Host* const host = &system_host();
  EXPECT_TRUE(host->disk_answers("/dev/zero", kLong));
  EXPECT_FALSE(host->disk_answers("/dev/null", kLong));
  EXPECT_FALSE(host->disk_answers(make_fifo(), Milliseconds(50)));
}

TEST(RoundsTest, AResolverThatHangsKeepsNoFencingBack) {
  Rounds sync([](const char* /*name*/) { return ::pause(); }, seconds(2), kLong);
  SharedFences fences("test node2 =");
  sync.want();
  EXPECT_FALSE(sync.look(Clock::now()));
  ASSERT_TRUE(fences.ask(2, "node2", {}, Clock::now()));
  ASSERT_TRUE(is_readable_in_a_minute(fences.descriptor()));
  SharedFences::Result result{};
  ASSERT_TRUE(fences.next(result));
  EXPECT_TRUE(result.success);
  EXPECT_FALSE(sync.look(Clock::now())) << "it is at it still";
}

TEST(RoundsTest, EachThatIsWantedEndsOnceAndNotAllAtOnce) {
  Rounds sync([](const char* /*name*/) { return 1; }, seconds(2), kLong);
  auto now = Clock::now();
  EXPECT_FALSE(sync.look(now));
  for (int i = 0; i < 2; ++i) {
    sync.want();
    EXPECT_FALSE(sync.look(now));
    ASSERT_TRUE(is_readable_in_a_minute(sync.descriptor()));
    EXPECT_TRUE(sync.look(now));
    EXPECT_FALSE(sync.look(now));
    sync.want();
    EXPECT_FALSE(sync.look(now + Milliseconds(1999))) << "one has only just been done";
    now += Milliseconds(2000);
  }
}

Names names_of(const std::vector<UnreadVolumes::Found>& found) {
  Names names;
  for (const auto& one : found) names.insert(one.name);
  return names;
}

/// Waits for the helper.
std::vector<UnreadVolumes::Found> next(UnreadVolumes& volumes, Clock::time_point now) {
  while (is_readable_in_a_minute(volumes.descriptor()))
    if (auto found = volumes.look(now); !found.empty()) return found;
  return {};
}

TEST(UnreadVolumesTest, OneThatHangsAndOneThatIsMissingKeepNoOtherBack) {
  const std::string uuid(32, 'A');
  UnreadVolumes volumes({"/dev/hangs", "/dev/missing", "/dev/good", uuid},
                        [](const std::string& device) -> std::optional<Volume> {
                          while (device == "/dev/hangs") ::pause();
                          if (device == "/dev/missing") return std::nullopt;
                          return Volume{.uuid = std::string(32, 'B'), .cluster = "sixteencharsname"};
                        });
  const auto now = Clock::now();
  EXPECT_EQ(names_of(volumes.look(now)), Names{uuid});
  const auto found = next(volumes, now);
  ASSERT_EQ(names_of(found), Names{"/dev/good"});
  EXPECT_EQ(found[0].volume.uuid, std::string(32, 'B'));
  EXPECT_EQ(found[0].volume.cluster, "sixteencharsname");
  EXPECT_FALSE(found[0].volume.local);
  EXPECT_THAT(volumes.look(now), IsEmpty()) << "each is told once";
  EXPECT_TRUE(volumes.any());
}

TEST(UnreadVolumesTest, WhatIsOfNoUseIsReadAgain) {
  UnreadVolumes volumes({"/dev/good"}, [](const std::string&) { return Volume{.uuid = "A", .cluster = ""}; });
  auto now = Clock::now();
  volumes.look(now);
  ASSERT_EQ(names_of(next(volumes, now)), Names{"/dev/good"});
  EXPECT_FALSE(volumes.any());
  volumes.again("/dev/good", now);
  EXPECT_TRUE(volumes.any());
  EXPECT_THAT(volumes.look(now), IsEmpty()) << "not at once";
  now += std::chrono::seconds(3);
  volumes.look(now);
  EXPECT_EQ(names_of(next(volumes, now)), Names{"/dev/good"});
}

}  // namespace
}  // namespace o2member
